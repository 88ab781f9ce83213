using Barnabas.Configuration;
using Barnabas.Server;
using Barnabas.Server.Installing;

namespace Barnabas.Cli.Tests.Server;

/// <summary>Tests the installers' safety rules on a model of a host, with node 1 of three running on /data/a.</summary>
public sealed class InstallationCheckTests
{
    private const string Installed = """
        node.id=1
        controller.quorum.voters=1@h1:9093,2@h2:9093,3@h3:9093
        listeners=PLAINTEXT://h1:9092,CONTROLLER://h1:9093
        controller.listener.names=CONTROLLER
        log.dirs=/data/a
        """;

    private const string Authorizer = "authorizer.class.name=StandardAuthorizer";
    private const string Accepted = "formatted c1";

    private readonly ModelHost _host = new();
    private InstallerState _state = new()
    {
        Home = "/opt/barnabas",
        Logs = "/var/log/barnabas",
        Installed = Settings("installed", Installed),
        IsManaged = true,
        HasStarted = true,
        HasProperties = true,
        Running = ["installed"],
    };

    public InstallationCheckTests() => _host.Format("/data/a", "__cluster_metadata-0", "orders-0");

    [Theory]
    [InlineData("num.partitions=3", Accepted)]
    [InlineData("log.dirs=/data/b", "has data in /data/a")]
    [InlineData("log.dirs=/data/a,/data/b", "/data/b is not formatted")]
    [InlineData("log.dirs=/data/b,/data/a", "metadata log is in /data/a")]
    [InlineData("log.dirs=/data/a,/data/a/disk-2", "mistaken for a partition")]
    [InlineData("log.dirs=/data/a,/data/a/inner", "inside the data directory /data/a")]
    [InlineData("log.dirs=/data/a,/data", "contains the data directory /data/a")]
    [InlineData("log.dirs=/data/a,/mnt/disk/b", "/mnt/disk is a configured mount point")]
    [InlineData("log.dirs=/var/lib", "must not own")]
    [InlineData("log.dirs=/opt/barnabas/data", "inside the release")]
    [InlineData("log.dirs=data", "absolute path")]
    [InlineData(@"log.dirs=/data/a\n/etc", "without line breaks")]
    [InlineData("node.id=2", "node_id must not change")]
    [InlineData("node.id=${env:ID}", "must be a number")]
    [InlineData("ssl.keystore.location = /missing.p12", "does not exist")]
    [InlineData("listeners=PLAINTEXT://h1:9192,CONTROLLER://h1:9093", "listener PLAINTEXT cannot change")]
    [InlineData("listener.security.protocol.map=controller : ssl", "listener CONTROLLER cannot change")]
    [InlineData("listeners=PLAINTEXT://h1:9092,CONTROLLER://h1:9093,SSL://h1:9094\ninter.broker.listener.name=SSL", "cannot switch")]
    [InlineData("controller.quorum.voters=1@h1:9093", "the inventory lists 1.")]
    [InlineData("controller.quorum.voters=1@h1:9093,3@h3:9093", "Node 2 is a running voter")]
    [InlineData("controller.quorum.voters=1@h1:9093,2@h2:9093", Accepted)]
    [InlineData("controller.quorum.voters=1@h1:9093,2@h2:1,3@h3:1", Accepted)]
    [InlineData(Authorizer, "replicate as User:ANONYMOUS")]
    [InlineData(Authorizer + "\nsuper.users=User:a; User:ANONYMOUS", Accepted)]
    [InlineData(Authorizer + "\nallow.everyone.if.no.acl.found=true", Accepted)]
    public void A_change_is_accepted_or_names_its_problem(string change, string expected) => Assert.Contains(expected, Check(change), StringComparison.Ordinal);

    [Theory]
    [InlineData("log.retention.ms=-1", "log.retention.ms")]
    [InlineData("listener.name.a.ssl.client.auth=required", "listener.name.a.ssl.client.auth")]
    [InlineData(Authorizer, "authorizer.class.name")]
    [InlineData("listeners=PLAINTEXT://localhost:9092,CONTROLLER://h1:9093", "listeners")]
    public void A_protective_setting_is_removed_only_on_request(string setting, string key)
    {
        _state = _state with { Installed = Settings("installed", $"{Installed}\n{setting}"), Running = [] };
        Assert.Contains($"protect the data: {key}=", Check("authorizer.class.name="), StringComparison.Ordinal);

        _state = _state with { Dropped = [key] };
        Assert.Equal(Accepted, Check(""));
    }

    [Fact]
    public void A_dynamic_quorum_ignores_the_list_of_voters_but_needs_their_addresses()
    {
        _host.IsDynamic = true;

        Assert.Equal(Accepted, Check("controller.quorum.voters=1@h1:9093"));
        Assert.Contains("nodes 2 3 would change at once", Check("controller.quorum.voters=1@h1:9093,2@h2:1,3@h3:1"), StringComparison.Ordinal);
    }

    [Fact]
    public void Data_of_another_installation_needs_adoption_and_an_unmounted_disk_is_not_new()
    {
        _state = _state with { StartedCluster = "unconfirmed", Running = [] };
        Assert.Contains("adopt_data=true", Check(""), StringComparison.Ordinal);
        _state = _state with { AdoptsData = true };
        Assert.Equal(Accepted, Check(""));

        _host.Directories.Clear();
        Assert.Equal("emptied", Check(""));
    }

    [Fact]
    public void A_start_abandons_only_a_directory_with_partitions_that_was_not_copied()
    {
        _host.Format("/data/full", "orders-1");
        _host.Format("/data/drained", "orders-2.0123-delete");
        _host.Format("/data/original", "orders-3");
        _host.Directories["/data/copy"] = _host.Directories["/data/original"];
        var (rules, previous) = (
            new DirectoryRules(_host, Settings("", "log.dirs=/data/a,/data/copy")),
            Settings("", "log.dirs=/data/a,/data/full,/data/drained,/data/original,/data/gone")
        );

        Assert.Equal(["/data/full"], rules.FindAbandoned(previous));
        Assert.Equal("log.dirs=/data/a,/data/copy,/data/full,/data/drained,/data/original\n", rules.RecordOf(previous));
        _host.Format("/data/metadata", "__cluster_metadata-0");
        Assert.Empty(rules.FindAbandoned(Settings("", "log.dirs=/data/metadata")));
        Assert.Single(
            new DirectoryRules(_host, Settings("", "process.roles=controller\nlog.dirs=/data/new")).FindAbandoned(Settings("", "log.dirs=/data/metadata"))
        );
    }

    [Theory]
    [InlineData("num.partitions=3", null)]
    [InlineData("# a comment", "is unchanged")]
    [InlineData("log.dirs=/data/a,/data/b", "reverting log.dirs")]
    public void A_failed_restart_is_rolled_back_only_if_that_is_safe(string change, string? expected)
    {
        var violation = new ChangeRules(_host, Settings("", $"{Installed}\n{change}"), []).CheckRollback(_state.Installed).FirstOrDefault();

        Assert.True(expected is null ? violation is null : violation?.Contains(expected, StringComparison.Ordinal), violation);
    }

    private static NodeSettings Settings(string path, string text) => new(path, PropertiesFile.Parse(text));

    private string Check(string change)
    {
        try
        {
            return new InstallationCheck(_host, _state, Settings("staged", $"{Installed}\n{change}"), _ => { }).CheckInstallation();
        }
        catch (HostException violation)
        {
            return violation.Message;
        }
    }

    private sealed class ModelHost : IHostState
    {
        public Dictionary<string, (int Id, string[] Logs)> Directories { get; } = [];

        public bool IsDynamic { get; set; }

        public IEnumerable<string> MissingMounts => ["/mnt/disk"];

        private IEnumerable<string> Paths =>
            Directories.SelectMany(directory => directory.Value.Logs.Select(log => $"{directory.Key}/{log}").Append(directory.Key));

        public void Format(string directory, params string[] logs) => Directories[directory] = (Directories.Count, logs);

        public string Resolve(string path) => path;

        public bool IsSame(string path, string other) => path == other && Exists(path);

        public bool Exists(string path) => Paths.Contains(path);

        public bool IsUnreadable(string directory) => false;

        public IEnumerable<(string Path, bool IsDirectory)> List(string directory) =>
            Paths.Where(path => Path.GetDirectoryName(path) == directory).Select(path => (path, true));

        public NodeSettings? ReadIdentity(string directory) =>
            Directories.TryGetValue(directory, out var found) ? Settings("", $"cluster.id=c1\nnode.id=1\ndirectory.id={found.Id}") : null;

        public string? FindLockOwner(string directory) => null;

        public bool HasDynamicQuorum(string directory, bool readsLog) => IsDynamic;

        public bool AcceptsConnections(string address) => address == "h2:9093";

        public bool ResolvesToLoopback(string host) => false;
    }
}
