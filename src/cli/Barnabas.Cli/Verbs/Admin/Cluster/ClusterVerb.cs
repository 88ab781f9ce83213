using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.Maintenance;
using Barnabas.Client.Admin;
using Barnabas.Operations.Health;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.Cluster;

/// <summary>kafka-cluster: shows the cluster id and endpoints, and unregisters decommissioned brokers and controllers.</summary>
internal sealed class ClusterVerb : Verb
{
    private static readonly TimeSpan ReplicaCheckTimeout = TimeSpan.FromSeconds(5);

    private readonly ArgumentParser _parser = new("kafka-cluster", "The Kafka cluster tool.");
    private readonly Target _id;
    private readonly Target _unregister;
    private readonly Argument _brokerId;
    private readonly Argument _dryRun;
    private readonly Target _unregisterController;
    private readonly Argument _controllerId;
    private readonly Target _endpoints;
    private readonly Argument _includeFenced;

    public ClusterVerb()
    {
        _id = new Target(_parser.Command("cluster-id", "Get information about the ID of a cluster."));
        _unregister = new Target(_parser.Command("unregister", "Unregister a broker.").WithJson());
        _brokerId = _unregister.Command.Value("--id/-i", "The ID of the broker to unregister.", required: true, type: ArgumentType.Integer);
        _dryRun = _unregister.Command.Flag(
            "--dry-run",
            "Only check whether the broker still has replicas or the last copy of a partition. Not available in Apache Kafka."
        );
        _unregisterController = new Target(_parser.Command("unregister-controller", "Unregister a controller."));
        _controllerId = _unregisterController.Command.Value("--id/-i", "The ID of the controller to unregister.", required: true, type: ArgumentType.Integer);
        _endpoints = new Target(_parser.Command("list-endpoints", "List endpoints").WithJson());
        _includeFenced = _endpoints.Command.Flag("--include-fenced-brokers", "Whether to list fenced brokers too.");
    }

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var call = _parser.Parse(arguments);
        context.Listing = call.IsJsonRequested ? new JsonListing() : null;
        var target = new[] { _id, _unregister, _unregisterController, _endpoints }.Single(candidate => candidate.Command == call.Command);
        await using var admin = target.Connect(context, call);
        if (target == _id)
        {
            var id = (await admin.DescribeClusterAsync(cancellationToken: context.Stop)).ClusterId;
            context.Out.WriteLine(id.Length > 0 ? $"Cluster ID: {id}" : "No cluster ID found. The Kafka version is probably too old.");
        }
        else if (target == _unregister)
        {
            // The warnings go to standard error and need no confirmation, so that scripts written for Kafka's tool keep working.
            var warnings = await CheckReplicasAsync(context, admin, call);
            warnings.ForEach(warning => context.Error.WriteLine($"Warning: {warning}"));
            var (brokerId, isDryRun) = (call.IntOf(_brokerId), call.Has(_dryRun));
            if (!isDryRun)
                await UnregisterAsync(context, admin, brokerId);
            if (context.Listing is null)
                context.Out.WriteLine(isDryRun ? $"Dry run: would unregister broker {brokerId}." : $"Broker {brokerId} is no longer registered.");
            context.Listing?.Add(json =>
            {
                json.WriteNumber("id", brokerId);
                json.WriteBoolean("dryRun", isDryRun);
                json.WriteFindings(warnings);
            });
        }
        else if (target == _unregisterController)
        {
            await UnregisterControllerAsync(context, admin, call.IntOf(_controllerId));
        }
        else
        {
            await ListEndpointsAsync(context, admin, call);
        }

        return 0;
    }

    private async Task<List<Finding>> CheckReplicasAsync(VerbContext context, AdminClient admin, ArgumentSet call)
    {
        var brokerId = call.IntOf(_brokerId);
        if (call.Has(_unregister.BootstrapController))
            return [NotChecked("the check needs --bootstrap-server.")];
        try
        {
            var cluster = await new SnapshotReader(admin, context.Time, ReplicaCheckTimeout).ReadAsync(context.Stop);
            return [.. HealthChecks.CheckSnapshot(cluster).Select(finding => NotChecked(finding.Problem)), .. NodeSafety.CheckUnregister(cluster, brokerId)];
        }
        catch (KafkaException error)
        {
            return [NotChecked(error.Message)];
        }

        Finding NotChecked(string reason) =>
            new(Severity.Critical, "not-checked", $"Cannot check whether broker {brokerId} has the last copy of a partition: {reason}", "Keep its disks.");
    }

    private static async Task UnregisterAsync(VerbContext context, AdminClient admin, int brokerId)
    {
        try
        {
            await admin.UnregisterBrokerAsync(brokerId, cancellationToken: context.Stop);
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.UnsupportedVersion)
        {
            throw new VerbException("The target cluster does not support the broker unregistration API.");
        }
    }

    private static async Task UnregisterControllerAsync(VerbContext context, AdminClient admin, int controllerId)
    {
        try
        {
            await admin.UnregisterControllerAsync(controllerId, cancellationToken: context.Stop);
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.UnsupportedVersion)
        {
            throw new VerbException(
                $"The target cluster does not support the controller unregistration API. It requires metadata.version 4.4-IV2. {error.Message}"
            );
        }
        context.Out.WriteLine($"Controller {controllerId} is no longer registered.");
    }

    private async Task ListEndpointsAsync(VerbContext context, AdminClient admin, ArgumentSet call)
    {
        var ofControllers = call.Has(_endpoints.BootstrapController);
        var includeFenced = call.Has(_includeFenced);
        if (ofControllers && includeFenced)
            throw new VerbException("The option --include-fenced-brokers is only supported with --bootstrap-server option");
        var cluster = await admin.DescribeClusterAsync(includeFencedBrokers: includeFenced, cancellationToken: context.Stop);
        if (cluster.Nodes.Count == 0)
            return;
        var hostWidth = cluster.Nodes.Max(node => node.Host.Length);
        var rackWidth = cluster.Nodes.Max(node => node.Rack?.Length ?? 10);
        string Row(string id, string host, string port, string rack, string state, string type) =>
            $"{id, -10} {host.PadRight(hostWidth)} {port, -10} {rack.PadRight(rackWidth)} {(ofControllers ? "" : $"{state, -10} ")}{type, -15}";
        if (context.Listing is null)
            context.Out.WriteLine(Row("ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE"));
        foreach (var node in cluster.Nodes)
        {
            var state = cluster.FencedNodes.Contains(node.Id) ? "fenced" : "unfenced";
            if (context.Listing is { } listing)
            {
                listing.Add(
                    ["ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE"],
                    [$"{node.Id}", node.Host, $"{node.Port}", node.Rack ?? "-", ofControllers ? "-" : state, ofControllers ? "controller" : "broker"]
                );
                continue;
            }

            context.Out.WriteLine(
                Row(
                    node.Id.ToString(CultureInfo.InvariantCulture),
                    node.Host,
                    node.Port.ToString(CultureInfo.InvariantCulture),
                    node.Rack ?? "null",
                    state,
                    ofControllers ? "controller" : "broker"
                )
            );
        }
    }

    /// <summary>A subcommand and its connection options.</summary>
    private sealed class Target
    {
        private readonly Argument _bootstrapServer;
        private readonly Argument _config;
        private readonly Argument _commandConfig;

        public Target(ArgumentParser command)
        {
            Command = command;
            _config = command.Value("--config", "(DEPRECATED) A property file for the admin client; use --command-config.");
            _commandConfig = command.Value("--command-config/-c", "Config properties file for the Admin client.");
            _bootstrapServer = command.Value("--bootstrap-server/-b", "A list of host/port pairs to use for establishing the connection to the Kafka cluster.");
            BootstrapController = command.Value(
                "--bootstrap-controller/-C",
                "A list of host/port pairs to use for establishing the connection to the KRaft controllers."
            );
            command.OneOf(required: true, _bootstrapServer, BootstrapController);
            command.OneOf(required: false, _config, _commandConfig);
        }

        public ArgumentParser Command { get; }

        public Argument BootstrapController { get; }

        public AdminClient Connect(VerbContext context, ArgumentSet call)
        {
            if (call.Has(_config))
                context.Out.WriteLine("Option --config has been deprecated and will be removed in a future version. Use --command-config instead.");
            return ToolClients.Admin(
                context,
                call.ValueOf(_bootstrapServer),
                call.ValueOf(_commandConfig) ?? call.ValueOf(_config),
                call.ValueOf(BootstrapController)
            );
        }
    }
}
