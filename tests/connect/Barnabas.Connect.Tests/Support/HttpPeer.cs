using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Tests.Support;

/// <summary>An HTTP server on an ephemeral port that responds through a callback and records all requests.</summary>
internal sealed class HttpPeer : IAsyncDisposable
{
    private readonly WebApplication _app;

    private HttpPeer(WebApplication app) => _app = app;

    /// <summary>The base URL, with a trailing slash.</summary>
    public string Url => _app.Urls.Single() + "/";

    /// <summary>All requests so far, in arrival order.</summary>
    public ConcurrentQueue<Request> Requests { get; } = [];

    public static async Task<HttpPeer> StartAsync(Func<Request, Response> answer)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var app = builder.Build();
        var peer = new HttpPeer(app);
        app.Run(async context =>
        {
            using var reader = new StreamReader(context.Request.Body);
            var request = new Request(
                context.Request.Method,
                context.Request.Path + context.Request.QueryString,
                await reader.ReadToEndAsync(),
                context.Request.Headers.ToDictionary(header => header.Key, header => header.Value.ToString(), StringComparer.OrdinalIgnoreCase)
            );
            peer.Requests.Enqueue(request);
            var given = answer(request);
            context.Response.StatusCode = given.Status;
            if (given.Tag is not null)
                context.Response.Headers.ETag = given.Tag;
            foreach (var (name, value) in given.Headers)
                context.Response.Headers[name] = value;
            if (given.Bytes is not null)
                await context.Response.Body.WriteAsync(given.Bytes);
            else if (given.Body.Length > 0 && given.Status is not (StatusCodes.Status304NotModified or StatusCodes.Status204NoContent))
                await context.Response.WriteAsync(given.Body);
            if (!given.IsTruncated)
                return;
            await context.Response.Body.FlushAsync();
            context.Abort();
        });
        await app.StartAsync(TestContext.Current.CancellationToken);
        return peer;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    internal sealed record Request(string Method, string Path, string Body, IReadOnlyDictionary<string, string> Headers);

    internal sealed record Response(int Status, string Body, string? Tag = null)
    {
        public Dictionary<string, string> Headers { get; init; } = [];

        /// <summary>A body that is not UTF-8.</summary>
        public byte[]? Bytes { get; init; }

        /// <summary>Whether to close the connection after the body without completing the response.</summary>
        public bool IsTruncated { get; init; }
    }
}
