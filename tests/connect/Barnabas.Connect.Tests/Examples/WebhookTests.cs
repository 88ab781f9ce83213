using Barnabas.Connect.Http.Sink;
using Barnabas.Connect.Testing;
using Barnabas.Connect.Tests.Support;

namespace Example;

public sealed class WebhookTests
{
    [Fact]
    public async Task The_HTTP_sink_conforms()
    {
        await using var server = await HttpPeer.StartAsync(_ => new(204, "")); // your test server or container
        await ConnectorConformance.CheckSinkAsync(
            () => new HttpSinkConnector(),
            new()
            {
                Config = new Dictionary<string, string> { ["http.api.url"] = server.Url, ["topics"] = "alerts" },
                Read = () => Task.FromResult(server.Requests.Select(request => request.Body)),
                UnresponsiveConfig = endpoint => new Dictionary<string, string> { ["http.api.url"] = $"http://{endpoint}/" },
                ChecksOutage = true,
            }
        );
    }
}
