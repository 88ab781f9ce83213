using System.Xml.Linq;

namespace Barnabas.Architecture.Tests;

/// <summary>Enforces the layering in ARCHITECTURE.md: a project may reference only lower layers.</summary>
public sealed class LayeringTests
{
    // The number of entries in Grants. Lower it when you remove a grant. Do not raise it: an implementation detail can make a type public instead.
    private const int GrantLimit = 102;

    /// <summary>The allowed direct references of each project. New projects must be added explicitly.</summary>
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Configuration"] = ["Protocol"],
        ["Protocol.Generator"] = [],
        ["Protocol"] = ["Protocol.Generator"],
        ["ObjectStores"] = ["Storage"],
        ["ObjectStores.S3"] = ["ObjectStores"],
        ["Storage"] = ["Protocol"],
        ["Tiering"] = ["Storage", "ObjectStores"],
        ["Transport"] = ["Protocol"],
        ["Web"] = ["Transport", "Configuration"],
        ["Raft"] = ["Storage", "Transport", "Protocol"],
        ["Metadata"] = ["Raft", "Configuration", "Storage", "Protocol"],
        ["Coordination"] = ["Metadata", "Raft", "Configuration", "Storage", "Protocol"],
        ["Client"] = ["Transport", "Configuration", "Protocol"],
        ["Hosting"] = ["Client"],
        ["EntityFrameworkCore"] = ["Hosting"],
        ["Aspire.Hosting"] = ["Client"],
        ["Operations"] = ["Client"],
        ["SchemaRegistry"] = ["Client", "Hosting"],
        ["Schemas"] = ["SchemaRegistry"],
        ["Registry"] = ["Operations", "Schemas", "Web"],
        ["RestProxy"] = ["Registry"],
        ["Connect.Api"] = ["Client"],
        ["Connect"] = ["Connect.Api", "Client", "Web", "Configuration", "Protocol"],
        ["Connect.Cdc"] = ["Connect.Jdbc"],
        ["Connect.Elasticsearch"] = ["Connect.Api"],
        ["Connect.File"] = ["Connect.Api"],
        ["Connect.Http"] = ["Connect.Api"],
        ["Connect.Jdbc"] = ["Connect.Api"],
        ["Connect.Mirror"] = ["Connect.Api", "Operations"],
        ["Connect.Mqtt"] = ["Connect.Api"],
        ["Connect.MongoDb"] = ["Connect.Api"],
        ["Connect.Schemas"] = ["Connect.Api", "Schemas"],
        ["Connect.Sql"] = ["Connect.Schemas", "Operations"],
        ["Connect.Storage"] = ["Connect.Api", "ObjectStores.S3"],
        ["Confluent"] = ["Client"],
        ["Fms"] = ["Client", "Web"],
        ["Streams"] = ["Client", "Hosting"],
        ["Streams.RocksDb"] = ["Streams"],
        ["WebConsole"] = ["Client", "Operations", "Schemas", "Web"],
        ["WebConsole.Pages"] = [],
        ["Broker"] = ["Coordination", "Tiering", "Client", "Web", "Metadata", "Raft", "Configuration", "Storage", "Transport", "Protocol"],
        ["Server"] = ["Broker", "ObjectStores.S3"],
        ["Testing"] = ["Broker", "Registry", "Streams", "Client", "Configuration", "Storage", "Transport", "Protocol"],
        ["Connect.Testing"] = ["Connect", "Testing"],
        ["WorkerHost"] =
        [
            "Server",
            "Connect",
            "Connect.Cdc",
            "Connect.Elasticsearch",
            "Connect.File",
            "Connect.Http",
            "Connect.Jdbc",
            "Connect.Mirror",
            "Connect.MongoDb",
            "Connect.Mqtt",
            "Connect.Schemas",
            "Connect.Sql",
            "Connect.Storage",
        ],
        ["Mirror"] = ["WorkerHost", "Operations"],
        ["Trogdor"] = ["Server"],
        ["Cli"] =
        [
            "Broker",
            "Client",
            "Connect",
            "Fms",
            "Mirror",
            "Operations",
            "Registry",
            "RestProxy",
            "Server",
            "Streams",
            "Trogdor",
            "WebConsole",
            "WorkerHost",
        ],
    };

    /// <summary>The product assemblies that can use each project's internals.</summary>
    private static readonly Dictionary<string, string> Grants = new()
    {
        ["Broker"] = "Cli Server Testing WorkerHost",
        ["Client"] =
            "Broker Cli Confluent Connect Connect.Api Connect.Mirror Connect.Testing EntityFrameworkCore Hosting Operations Registry RestProxy "
            + "SchemaRegistry Streams Trogdor WebConsole",
        ["Configuration"] = "Broker Cli Client Connect Metadata Mirror Operations Server WorkerHost",
        ["Connect"] = "Cli Connect.Testing Mirror WorkerHost",
        ["Connect.Api"] = "Connect Connect.Testing",
        ["Connect.Jdbc"] = "Connect.Cdc",
        ["Connect.Mirror"] = "Cli Mirror",
        ["Coordination"] = "Broker",
        ["Hosting"] = "EntityFrameworkCore SchemaRegistry Streams",
        ["Metadata"] = "Broker",
        ["Mirror"] = "Cli",
        ["ObjectStores"] = "Connect.Storage ObjectStores.S3 Server Tiering",
        ["ObjectStores.S3"] = "Connect.Storage Server",
        ["Operations"] = "Cli Connect.Mirror Mirror Registry RestProxy WebConsole",
        ["Protocol"] = "Broker Client Storage",
        ["Raft"] = "Broker",
        ["Registry"] = "Cli RestProxy Testing",
        ["RestProxy"] = "Cli",
        ["SchemaRegistry"] = "Cli Connect.Schemas RestProxy Schemas WebConsole",
        ["Schemas"] = "Cli Connect.Schemas Registry RestProxy WebConsole",
        ["Server"] = "Cli Mirror Trogdor WorkerHost",
        ["Storage"] = "Broker Raft Server Tiering",
        ["Streams"] = "Streams.RocksDb Testing",
        ["Tiering"] = "Broker Cli Server",
        ["Transport"] = "Broker Cli Client Connect.Mqtt SchemaRegistry Server Web",
        ["Trogdor"] = "Cli",
        ["Web"] = "Connect Registry RestProxy WebConsole",
        ["WebConsole"] = "Cli",
        ["WorkerHost"] = "Cli Mirror",
    };

    public static TheoryData<string> Projects()
    {
        var data = new TheoryData<string>();
        foreach (var file in Repository.ProductFiles("*.csproj"))
            data.Add(Path.GetFileNameWithoutExtension(file)["Barnabas.".Length..]);
        return data;
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_project_refers_only_to_layers_below_it(string project)
    {
        Assert.True(
            Allowed.TryGetValue(project, out var allowed),
            $"Barnabas.{project} is not assigned to a layer; add it to LayeringTests and ARCHITECTURE.md"
        );
        var file = Repository.ProductFiles($"Barnabas.{project}.csproj").Single();
        var references = XDocument
            .Load(file)
            .Descendants("ProjectReference")
            .Select(reference => Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value)["Barnabas.".Length..]);
        Assert.Empty(references.Except(allowed));
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_project_shows_its_internals_only_to_the_listed_assemblies(string project) =>
        Assert.Equal(
            Grants.GetValueOrDefault(project, ""),
            string.Join(
                ' ',
                XDocument
                    .Load(Repository.ProductFiles($"Barnabas.{project}.csproj").Single())
                    .Descendants("InternalsVisibleTo")
                    .Select(grant => ProjectOf(grant.Attribute("Include")!.Value))
                    .Where(name => !name.EndsWith("Tests", StringComparison.Ordinal) && name is not ("Micro" or "Bench"))
                    .Order(StringComparer.Ordinal)
            )
        );

    // An upper bound alone would let a new grant replace one that was removed earlier.
    [Fact]
    public void The_number_of_grants_equals_its_limit() => Assert.Equal(GrantLimit, Grants.Values.Sum(names => names.Split(' ').Length));

    // Built-in connectors use the same API as third-party plugins. Publish a missing hook as experimental API.
    [Fact]
    public void The_plugin_API_grants_its_internals_to_no_connector()
    {
        var connectors = Repository
            .SourceFiles("src/connect/connectors", "*.csproj")
            .Select(file => Path.GetFileNameWithoutExtension(file)["Barnabas.".Length..])
            .ToList();
        Assert.NotEmpty(connectors);
        Assert.Empty(Grants["Connect.Api"].Split(' ').Intersect(connectors));
    }

    [Fact]
    public void Every_project_is_in_the_solution()
    {
        var solution = XDocument
            .Load(Path.Combine(Repository.Root, "Barnabas.slnx"))
            .Descendants("Project")
            .Select(p => p.Attribute("Path")!.Value)
            .ToHashSet();
        var projects = new[] { "src", "samples", "tests" }
            .SelectMany(folder => Directory.EnumerateFiles(Path.Combine(Repository.Root, folder), "*.csproj", SearchOption.AllDirectories))
            .Select(file => Path.GetRelativePath(Repository.Root, file).Replace('\\', '/'));
        // This third-party client is built separately, because it needs librdkafka from BARNABAS_PEERS.
        Assert.Empty(projects.Except(solution).Except(["samples/sensors/clients/confluent-dotnet/confluent-dotnet.csproj"]));
    }

    private static string ProjectOf(string assembly) =>
        assembly switch
        {
            "barnabas" => "Cli",
            "Barnabas.Connect" => "Connect.Api",
            "Barnabas.Connect.Worker" => "Connect",
            _ => assembly["Barnabas.".Length..],
        };
}
