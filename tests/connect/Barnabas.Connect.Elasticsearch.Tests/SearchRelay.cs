using System.Collections.Concurrent;
using System.IO.Compression;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Elasticsearch.Tests;

/// <summary>An HTTP server in front of OpenSearch or a <see cref="SearchModel"/>, which records requests and injects faults.</summary>
internal sealed class SearchRelay : IAsyncDisposable
{
    private readonly SearchApi? _upstream;
    private readonly WebApplication _app;

    private SearchRelay(string? upstream, Action<ListenOptions>? listen)
    {
        _upstream = upstream is null ? null : new SearchApi(upstream);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration().ConfigureKestrel(server => server.Listen(IPAddress.Loopback, 0, listen ?? (_ => { })));
        _app = builder.Build();
        _app.Run(HandleAsync);
    }

    public string Url => _app.Urls.Single();

    public SearchModel Model { get; } = new();

    public SearchApi Api => new(Url);

    public ConcurrentQueue<Request> Requests { get; } = [];

    /// <summary>Replaces the handling of bulk requests.</summary>
    public Func<Request, Task<(int Status, string Body)>>? OnBulk { get; set; }

    /// <summary>Delays any request.</summary>
    public Func<Request, Task> Before { get; set; } = _ => Task.CompletedTask;

    /// <summary>The Location header of every response, or null.</summary>
    public string? Location { get; set; }

    /// <param name="upstream">The URL of OpenSearch, or null for the model.</param>
    /// <param name="listen">Configures TLS.</param>
    public static async Task<SearchRelay> StartAsync(string? upstream = null, Action<ListenOptions>? listen = null)
    {
        var relay = new SearchRelay(upstream, listen);
        await relay._app.StartAsync();
        return relay;
    }

    public Task<(int Status, string Body)> ForwardAsync(Request request) =>
        _upstream?.SendAsync(request.Method, request.Path, request.Body) ?? Task.FromResult(Model.Handle(request.Method, request.Path, request.Body));

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task HandleAsync(HttpContext context)
    {
        var (headers, stream) = (context.Request.Headers, context.Request.Body);
        using var reader = new StreamReader(headers.ContentEncoding == "gzip" ? new GZipStream(stream, CompressionMode.Decompress) : stream);
        var path = context.Request.Path.ToUriComponent()[1..] + context.Request.QueryString;
        var request = new Request(context.Request.Method, path, await reader.ReadToEndAsync(), headers.Authorization, headers.ContentEncoding);
        Requests.Enqueue(request);
        await Before(request);
        var (status, body) = await (request.IsBulk && OnBulk is { } handle ? handle(request) : ForwardAsync(request));
        (context.Response.StatusCode, context.Response.Headers.Location) = (status, Location);
        await context.Response.WriteAsync(body);
    }

    internal sealed record Request(string Method, string Path, string Body, string? Authorization, string? Encoding)
    {
        public bool IsBulk => Path.Contains("_bulk", StringComparison.Ordinal);
    }
}
