using System.Globalization;
using System.Net;
using Barnabas.Protocol.Compression;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Barnabas.Web;

/// <summary>Checks and buffers each Kestrel request, passes it to the handler, and logs it.</summary>
/// <param name="handler">The request handler.</param>
/// <param name="options">The server options.</param>
/// <param name="time">The clock for the access log.</param>
/// <param name="logger">The logger for the access log.</param>
/// <param name="stopping">Cancels streaming responses when the server stops.</param>
internal sealed class HttpApplication(IHttpHandler handler, HttpServerOptions options, TimeProvider time, ILogger logger, CancellationToken stopping)
    : IHttpApplication<IFeatureCollection>
{
    public IFeatureCollection CreateContext(IFeatureCollection contextFeatures) => contextFeatures;

    public void DisposeContext(IFeatureCollection context, Exception? exception)
    {
        // The connection owns the features.
    }

    public async Task ProcessRequestAsync(IFeatureCollection context)
    {
        var begin = time.GetTimestamp();
        var now = time.GetUtcNow();
        var remote = context.GetRequiredFeature<IHttpConnectionFeature>().RemoteIpAddress!;
        var requestFeature = context.GetRequiredFeature<IHttpRequestFeature>();
        var stop = context.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted;
        var head = ReadHead(requestFeature, remote);
        using var lease = options.Limits.Budget is { } budget ? new ByteBudget.Lease(budget) : null;
        using var body = new PooledBuffer(BufferPool.Shared, 0, Array.MaxLength);
        HttpAnswer response;
        try
        {
            if (options.Limits.SpareConnections > 0 && context.Get<SpareConnectionFeature>() is not null)
                throw new BadHttpRequestException("The server has too many connections. Retry later.", 429);
            if (await options.Guard.CheckAsync(head, context.GetRequiredFeature<ListenerFeature>().IsLocal) is { } rejection)
            {
                response = handler.Refuse(rejection);
            }
            else
            {
                await ReadBodyAsync(requestFeature, body, lease, stop);
                response = await handler.AnswerAsync(head with { Body = lease is null ? body.WrittenSpan.ToArray() : body.WrittenMemory }, stop);
            }
        }
        catch (BadHttpRequestException error)
        {
            response = handler.Refuse(new HttpException(error.StatusCode, error.Message) { Request = head });
            context.GetRequiredFeature<IHttpResponseFeature>().Headers.Connection = "close";
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            HttpLogMessages.Failed(logger, options.Name, remote, error);
            response = handler.Refuse(new HttpException(500, error.Message) { Request = head });
        }

        lease?.Add(response.Body.Length);
        await WriteAsync(context, response, isHead: requestFeature.Method == "HEAD", stop);
        if (!logger.IsEnabled(options.RequestLevel))
            return;
        HttpLogMessages.Answered(
            logger,
            options.RequestLevel,
            remote,
            now.ToString("dd/MMM/yyyy:HH:mm:ss +0000", CultureInfo.InvariantCulture),
            $"{requestFeature.Method} {requestFeature.RawTarget} {requestFeature.Protocol}",
            response.Status,
            requestFeature.Method == "HEAD" ? 0 : response.Body.Length,
            Quoted(requestFeature.Headers.Referer),
            Quoted(requestFeature.Headers.UserAgent),
            (long)time.GetElapsedTime(begin).TotalMilliseconds
        );
    }

    private static HttpRequest ReadHead(IHttpRequestFeature requestFeature, IPAddress remote) =>
        new()
        {
            Method = requestFeature.Method,
            Target = TargetOf(requestFeature.RawTarget),
            Headers = requestFeature.Headers.ToDictionary(header => header.Key, header => header.Value.ToString(), StringComparer.OrdinalIgnoreCase),
            Remote = remote,
        };

    // The budget counts bytes as they arrive, so a client must send an eighth of a body to reserve all of it.
    private async ValueTask ReadBodyAsync(IHttpRequestFeature requestFeature, PooledBuffer body, ByteBudget.Lease? lease, CancellationToken stop)
    {
        CheckBodySize(requestFeature.Headers.ContentLength ?? 0);
        if (requestFeature.Headers.ContentLength > options.Limits.Budget?.Available)
            throw new BadHttpRequestException(ByteBudget.ExhaustedMessage, 429);
        using var deadline = StartTransfer();
        var length = requestFeature.Headers.ContentLength;
        try
        {
            while (body.WrittenBytes != length && await requestFeature.Body.ReadAsync(body.GetMemory(), deadline?.Token ?? stop) is > 0 and var count)
            {
                body.Advance(count);
                CheckBodySize(body.WrittenBytes);

                // The pool retains arrays of every size that was used, so skip the largest intermediate sizes.
                if (length <= 8L * body.WrittenBytes)
                {
                    Reserve(length.Value);
                    body.EnsureFree((int)length.Value - body.WrittenBytes);
                }
                Reserve(body.WrittenBytes + body.FreeBytes);
            }
        }
        catch (OperationCanceledException) when (deadline is { IsCancellationRequested: true })
        {
            throw new BadHttpRequestException("Timed out while receiving the request body.", 408);
        }

        void Reserve(long total)
        {
            if (lease is not null && total > lease.Bytes && !lease.TryAdd(total - lease.Bytes))
                throw new BadHttpRequestException(ByteBudget.ExhaustedMessage, 429);
        }
    }

    private CancellationTokenSource? StartTransfer() => options.Limits.Transfer is { } timeout ? new(timeout, time) : null;

    private void CheckBodySize(long bytes)
    {
        var limit = Math.Min(options.Limits.BodyBytes, options.Limits.Budget?.Limit ?? long.MaxValue);
        if (bytes > limit)
            throw new BadHttpRequestException($"The request body is too large. The limit is {limit} bytes.", 413);
    }

    // Converts an absolute-form target, as sent to a proxy, to a path. The host is ignored.
    private static string TargetOf(string target)
    {
        if (target.StartsWith('/') || target.IndexOf("://", StringComparison.Ordinal) is not (>= 0 and var authority))
            return target;
        var path = target.IndexOf('/', authority + 3);
        return path < 0 ? "/" : target[path..];
    }

    private async Task WriteAsync(IFeatureCollection context, HttpAnswer response, bool isHead, CancellationToken stop)
    {
        var responseFeature = context.GetRequiredFeature<IHttpResponseFeature>();
        responseFeature.StatusCode = response.Status;
        var headers = responseFeature.Headers;
        if (response.Location is not null)
            headers.Location = response.Location;
        if (response.Allow is not null)
            headers.Allow = response.Allow;
        if (response.ContentType is not null)
            headers.ContentType = response.ContentType;
        // RFC 9110: a 204 response has no Content-Length.
        if (response.Status != StatusCodes.Status204NoContent && response.Stream is null)
            headers.ContentLength = response.Body.Length;
        foreach (var (name, value) in response.Headers)
            headers.Append(name, value);
        var body = context.GetRequiredFeature<IHttpResponseBodyFeature>();
        await body.StartAsync(stop);
        if (isHead)
            return;
        if (response.Stream is null)
        {
            using var deadline = StartTransfer();
            if (!response.Body.IsEmpty)
                await body.Writer.WriteAsync(response.Body, deadline?.Token ?? stop);
            return;
        }
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, stopping);
        try
        {
            await response.Stream(body.Writer, either.Token);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            // The client disconnected or the server is stopping.
        }
    }

    private static string Quoted(string? header) => header?.Replace("\"", "\\\"", StringComparison.Ordinal) ?? "";
}
