using System.Text.Json.Nodes;

namespace Barnabas.Aspire.Hosting.Tests;

public sealed class PublishTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-aspire-").FullName;

    [Fact]
    public async Task AddBarnabas_in_publish_mode_becomes_a_connection_string_parameter()
    {
        var path = Path.Combine(_directory, "manifest.json");
        await using var host = new TestAppHost(_directory, "--publisher", "manifest", "--output-path", path);
        var kafka = host.Builder.AddBarnabas("kafka").WithDataDirectory("data").WithTopic("orders");
        host.AddClient("client", kafka).WithReference(kafka);
        await host.Application.RunAsync(TestContext.Current.CancellationToken);

        var resources = JsonNode.Parse(await File.ReadAllTextAsync(path))!["resources"]!.AsObject();
        Assert.Equal(["kafka", "client"], resources.Select(resource => resource.Key));
        Assert.Equal("parameter.v0", (string?)resources["kafka"]!["type"]);
        Assert.Equal("{kafka.value}", (string?)resources["kafka"]!["connectionString"]);
        var variable = Assert.Single(resources["client"]!["env"]!.AsObject());
        Assert.Equal(("ConnectionStrings__kafka", "{kafka.connectionString}"), (variable.Key, (string?)variable.Value));
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);
}
