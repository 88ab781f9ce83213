using System.Net;
using System.Net.Http.Json;
using Barnabas.Client;
using Barnabas.Configuration;
using Barnabas.Testing;
using Barnabas.Transport.Sockets;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Tests;

public sealed class ClusterListTests
{
    private const string First = "clusters.0.bootstrap.servers=a:9092\n";

    [Theory]
    [InlineData("", "No cluster is configured")]
    [InlineData(First + "bootstrap.servers=a:9092", "bootstrap.servers is unknown")]
    [InlineData(First + "login.user=ops", "Set both login.user and login.password")]
    [InlineData(First + "clusters.0.read.only=yes", "must be true or false")]
    [InlineData(First + "clusters.0.readonly=true", "Did you mean clusters.0.read.only")]
    [InlineData(First + "clusters.0.connect.url=worker:8083", "clusters.0.connect.url must be a URL")]
    [InlineData(First + "clusters.0.schema.registry.uri=http://a", "is not a schema registry property")]
    [InlineData(First + "clusters.1.bootstrap.servers=b:9092", "needs a name")]
    [InlineData(First + "clusters.0.name=a\nclusters.1.name=A\nclusters.1.bootstrap.servers=b:9092", "Two clusters have the name")]
    public void Parse_rejects_an_invalid_list(string text, string expected) =>
        Assert.Contains(expected, Assert.Throws<ConfigException>(() => Parse(text, "")).Message, StringComparison.Ordinal);

    [Fact]
    public void Parse_orders_the_clusters_by_number_and_lists_unused_properties()
    {
        using var list = Parse(
            "clusters.10.name=b\nclusters.10.bootstrap.servers=b:1\nclusters.2.name=a\nclusters.2.bootstrap.servers=a:1\nclusters.2.group.id=g",
            ""
        );
        Assert.Equal(["a", "b"], list.Clusters.Select(cluster => cluster.ClusterName));
        Assert.Equal(["clusters.2.group.id"], list.Ignored);
    }

    [Fact]
    public async Task Each_cluster_has_its_own_path_and_sessions_and_access_mode()
    {
        await using var plant = await TestBroker.StartAsync();
        await using var office = await TestBroker.StartAsync();
        var pages = Directory.CreateTempSubdirectory("barnabas-console-");
        try
        {
            await File.WriteAllTextAsync(Path.Combine(pages.FullName, "index.html"), """<base href="/" />""");
            using var list = Parse(
                $"""
                login.user=ops
                login.password=secret
                clusters.0.name=plant
                clusters.0.bootstrap.servers={plant.BootstrapServers}
                clusters.1.name=head office
                clusters.1.bootstrap.servers={office.BootstrapServers}
                clusters.1.read.only=true
                """,
                pages.FullName
            );
            List<ConsoleOptions> clusters = [.. list.Clusters.Select(cluster => cluster with { Address = ConsoleAddress.Parse("/ui", []) })];
            var listener = await new SocketTransport().ListenAsync("localhost", 0);
            await using var server = await ConsoleServer.StartAsync("localhost", listener, clusters, ClientEnvironment.ForProgram());
            await CheckAsync(new Uri($"http://localhost:{server.EndPoint.Port}/ui/"));
        }
        finally
        {
            pages.Delete(recursive: true);
        }
    }

    private static async Task CheckAsync(Uri address)
    {
        var cookies = new CookieContainer();
        using var http = new HttpClient(new SocketsHttpHandler { CookieContainer = cookies }) { BaseAddress = address };
        Assert.Equal("""<base href="/ui/clusters/plant/" />""", await http.GetStringAsync(""));
        Assert.Equal("""{"status":"UP"}""", await http.GetStringAsync("actuator/health"));
        var links = (await http.GetFromJsonAsync("clusters/plant/api/session", ConsoleJson.Default.Session))!.Clusters!;
        Assert.Equal(["plant", "head office"], links.Select(link => link.Name));
        var (plant, office) = ($"clusters/{links[0].Id}/api/", $"clusters/{links[1].Id}/api/");

        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync(plant + "topics")).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, await SignInAsync(plant, "wrong"));
        Assert.Equal(HttpStatusCode.OK, await SignInAsync(plant, "secret"));
        Assert.Equal(HttpStatusCode.OK, await CreateTopicAsync(plant));
        Assert.Equal(HttpStatusCode.NotFound, await CreateTopicAsync("api/"));

        foreach (var bookmark in (string[])["topics/orders?from=oldest", "clusters/renamed/topics/orders?from=oldest"])
        {
            var offer = await (await http.GetAsync(bookmark)).Content.ReadAsStringAsync();
            Assert.Contains("<a href=\"/ui/clusters/plant/topics/orders?from=oldest\">plant</a>", offer, StringComparison.Ordinal);
        }

        // The token of one cluster is not valid for another.
        var cookie = Assert.Single(cookies.GetAllCookies());
        cookies.Add(
            new Cookie(cookie.Name.Replace(links[0].Id, links[1].Id, StringComparison.Ordinal), cookie.Value, "/ui/clusters/" + links[1].Id, "localhost")
        );
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync(office + "topics")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, await SignInAsync(office, "secret"));
        Assert.Equal(HttpStatusCode.Forbidden, await CreateTopicAsync(office));

        // Signing out ends one session, and leaves the shared clients usable.
        (await http.DeleteAsync(plant + "session")).EnsureSuccessStatusCode();
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync(plant + "topics")).StatusCode);
        Assert.Empty((await http.GetFromJsonAsync(office + "topics", ConsoleJson.Default.TopicList))!.Rows);
        Assert.Equal(HttpStatusCode.OK, await SignInAsync(plant, "secret"));
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(plant + "topics/orders/configs")).StatusCode);

        async Task<HttpStatusCode> SignInAsync(string api, string password) =>
            (await http.PostAsJsonAsync(api + "session", new Login("ops", password), ConsoleJson.Default.Login)).StatusCode;

        async Task<HttpStatusCode> CreateTopicAsync(string api) =>
            (await http.PostAsJsonAsync(api + "topics", new NewTopicForm("orders", 1, 1, null), ConsoleJson.Default.NewTopicForm)).StatusCode;
    }

    private static ClusterList Parse(string text, string pages) => ClusterList.Parse(PropertiesFile.Parse(text), pages, _ => { }, TimeProvider.System);
}
