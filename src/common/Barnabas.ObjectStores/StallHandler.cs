using System.Net;
using System.Net.Sockets;

namespace Barnabas.ObjectStores;

/// <summary>Fails an HTTP request with a <see cref="StalledException"/> if it transfers no data for a time. There is no other deadline. Thread-safe.</summary>
/// <remarks>
/// The end of an upload is invisible while it drains from the buffers between here and the server. The local socket therefore holds little unsent data, and
/// the wait for the response allows for the upload's rate. For buffers elsewhere, each stalled upload doubles the timeout of the following ones.
/// </remarks>
internal sealed class StallHandler : DelegatingHandler
{
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(60);

    private const int MaxUnsentBytes = 128 * 1024;
    private const int MaxBufferedBytes = 8 * 1024 * 1024;
    private const int MaxUploadFactor = 8;

    private readonly TimeProvider _time;
    private volatile int _uploadFactor = 1;

    /// <param name="inner">The handler, which this one owns.</param>
    /// <param name="time">The clock.</param>
    public StallHandler(SocketsHttpHandler inner, TimeProvider time)
        : base(inner)
    {
        _time = time;
        var connect = inner.ConnectCallback ?? ConnectAsync;
        inner.ConnectCallback = async (context, cancellationToken) => LimitUnsentBytes(await connect(context, cancellationToken));
    }

    /// <summary>The maximum time for which a request may transfer no data.</summary>
    public TimeSpan StallTimeout { get; init; } = DefaultTimeout;

    /// <summary>The maximum time until the first data of a request's body or its response, if that is shorter.</summary>
    public TimeSpan StartTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>Returns the additional time that the server may need before it responds to a request.</summary>
    public Func<HttpRequestMessage, TimeSpan> ServerTimeOf { get; init; } = static _ => TimeSpan.Zero;

    /// <summary>Whether the caller reads a successful response asynchronously. Any other body is buffered, because a blocking read has no timeout.</summary>
    public Func<HttpRequestMessage, bool> IsStreamed { get; init; } = static _ => false;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var response = await ExchangeAsync(request, cancellationToken);
        if (request.Method == HttpMethod.Head)
            return response;
        try
        {
            var body = new WatchedStream(await response.Content.ReadAsStreamAsync(cancellationToken), new StallTimer(_time), StallTimeout);
            response.Content = CopyHeaders(response.Content, new StreamContent(body));
            if (!response.IsSuccessStatusCode || !IsStreamed(request))
                await response.Content.LoadIntoBufferAsync(IFileStore.MaxReadBytes, cancellationToken);
            return response;
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    private static HttpContent CopyHeaders(HttpContent source, HttpContent target)
    {
        foreach (var (name, values) in source.Headers.NonValidated)
            target.Headers.TryAddWithoutValidation(name, values);
        return target;
    }

    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    // Sets TCP_NOTSENT_LOWAT, which unlike a small send buffer does not limit the data in flight. Windows sizes its buffer by the link's rate.
    private static Stream LimitUnsentBytes(Stream stream)
    {
        try
        {
            if (stream is NetworkStream { Socket: var socket } && (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS()))
                socket.SetRawSocketOption((int)ProtocolType.Tcp, OperatingSystem.IsLinux() ? 25 : 0x201, BitConverter.GetBytes(MaxUnsentBytes));
        }
        catch (SocketException)
        {
            // Some sandboxes and emulators lack the option. The longer timeouts after a stall cover their buffers.
        }
        return stream;
    }

    private async Task<HttpResponseMessage> ExchangeAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using var timer = new StallTimer(_time);
        using var registration = timer.Link(cancellationToken);
        var (isLarge, serverTime) = (request.Content?.Headers.ContentLength > MaxUnsentBytes, ServerTimeOf(request));
        var factor = isLarge ? _uploadFactor : 1;
        if (request.Content is { } content)
            request.Content = CopyHeaders(content, new WatchedContent(content, timer, StallTimeout * factor, serverTime, _time));
        timer.Restart((StartTimeout > TimeSpan.Zero && StartTimeout < StallTimeout ? StartTimeout : StallTimeout) + serverTime);
        try
        {
            var response = await base.SendAsync(request, timer.Token);
            if (isLarge && response.IsSuccessStatusCode && timer.LongestPause < StallTimeout / 2)
                _uploadFactor = 1;
            return response;
        }
        catch (Exception) when (timer.HasExpired && !cancellationToken.IsCancellationRequested)
        {
            if (isLarge && request.Content is WatchedContent { HasStarted: true })
                _uploadFactor = Math.Min(2 * factor, MaxUploadFactor);
            throw timer.CreateException();
        }
    }

    private sealed class WatchedContent(HttpContent content, StallTimer timer, TimeSpan timeout, TimeSpan serverTime, TimeProvider time) : HttpContent
    {
        public bool HasStarted { get; private set; }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            HasStarted = true;
            var startedAt = time.GetTimestamp();
            await content.CopyToAsync(new WatchedStream(stream, timer, timeout), context, cancellationToken);
            var drainTime = time.GetElapsedTime(startedAt) * Math.Min(1, (double)MaxBufferedBytes / Math.Max(1, Headers.ContentLength ?? 0));
            timer.Restart(timeout + drainTime + serverTime);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = content.Headers.ContentLength ?? 0;
            return content.Headers.ContentLength is not null;
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                content.Dispose();
            base.Dispose(disposing);
        }
    }
}
