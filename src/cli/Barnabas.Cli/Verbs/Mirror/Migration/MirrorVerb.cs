using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client;
using Barnabas.Configuration.Providers;
using Barnabas.Mirror.Migration;
using Barnabas.Mirror.Migration.Copying;
using Barnabas.Mirror.Migration.Verification;
using Barnabas.Operations.Health;
using Barnabas.Protocol;
using Barnabas.Server;
using Barnabas.Server.Jvm;

namespace Barnabas.Cli.Verbs.Mirror.Migration;

/// <summary>barnabas mirror: migrates a cluster's topics, records and group offsets to another cluster, or verifies that they have arrived.</summary>
internal sealed class MirrorVerb : Verb
{
    private const int MaxTasks = 256;

    private readonly ArgumentParser _parser = new(
        "barnabas mirror",
        "Copies topics, their configurations and records, and group offsets to another cluster, exactly once, until it is stopped. Writes nothing to the "
            + "source. Run it again to resume."
    )
    {
        HelpStatus = 0,
    };

    private readonly Argument _from;
    private readonly Argument _to;
    private readonly Argument _fromConfig;
    private readonly Argument _toConfig;
    private readonly Argument _topics;
    private readonly Argument _excludeTopics;
    private readonly Argument _groups;
    private readonly Argument _excludeGroups;
    private readonly Argument _excludeConfigs;
    private readonly Argument _replicationFactor;
    private readonly Argument _tasks;
    private readonly Argument _verify;
    private readonly Argument _idleSeconds;
    private readonly Argument _allowSizeRetention;
    private readonly Argument _json;

    public MirrorVerb()
    {
        _from = _parser.Value("--from", "The source cluster's bootstrap servers.", required: true, metavar: "HOST:PORT");
        _to = _parser.Value("--to", "The target cluster's bootstrap servers.", required: true, metavar: "HOST:PORT");
        _fromConfig = _parser.Value("--from-config", "Client properties for the source, such as TLS and SASL settings.", metavar: "FILE");
        _toConfig = _parser.Value("--to-config", "Client properties for the target.", metavar: "FILE");
        _topics = Filter("--topics", "The topics to migrate, as names or regular expressions separated by commas. Defaults to all.");
        _excludeTopics = Filter("--exclude-topics", "The topics to leave out.");
        _groups = Filter("--groups", "The groups to migrate. Defaults to all.");
        _excludeGroups = Filter("--exclude-groups", "The groups to leave out.");
        _excludeConfigs = Filter("--exclude-configs", "The topic configuration keys to leave out.");
        _replicationFactor = Number("--replication-factor", "Replicas of new topics. Defaults to the source topic's, limited to the target's brokers.", null);
        _tasks = Number("--tasks", "The number of parallel tasks that copy records.", "1");
        _verify = _parser.Flag("--verify", "Copy nothing, compare the clusters, and exit with code 0 only if cutover is safe.");
        _idleSeconds = Number("--idle-seconds", "With --verify, the minimum time for which the source is watched for clients.", "10");
        _allowSizeRetention = _parser.Flag("--allow-size-retention", "With --verify, accept that retention.bytes keeps fewer records on the target.");
        _json = _parser.Flag("--json", "With --verify, print the result as one JSON object.");

        Argument Filter(string name, string help) => _parser.Repeated(name, help, metavar: "REGEX");

        Argument Number(string name, string help, string? fallback) =>
            _parser.Value(name, help, defaultValue: fallback, type: ArgumentType.Integer, metavar: "N");
    }

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var call = _parser.Parse(arguments);
        var isVerifying = call.Has(_verify);
        if ((isVerifying ? (Argument[])[_replicationFactor, _tasks] : [_idleSeconds, _allowSizeRetention, _json]).FirstOrDefault(call.Has) is { } misplaced)
            throw _parser.Error($"argument {misplaced}: {(isVerifying ? "not allowed with" : "requires")} --verify");
        var scope = new MigrationScope(FilterOf(_topics), FilterOf(_excludeTopics), FilterOf(_groups), FilterOf(_excludeGroups), FilterOf(_excludeConfigs));
        var options = new CopyOptions(
            scope,
            call.Has(_replicationFactor) ? (short)InRange(_replicationFactor, 1, short.MaxValue) : null,
            InRange(_tasks, 1, MaxTasks)
        );
        var idleTime = TimeSpan.FromSeconds(InRange(_idleSeconds, 0, int.MaxValue));
        var (from, to) = (PropertiesOf(call, _from, _fromConfig), PropertiesOf(call, _to, _toConfig));
        ProcessThreading.DisableInlineCompletions();
        var environment = ToolEnvironment.Of(context);
        var status = new StatusLine(context);
        try
        {
            return isVerifying
                ? await VerifyAsync()
                : await ConnectAsync(
                    from,
                    to,
                    environment,
                    (source, target) => new MigrationRun(source, target, options, context, status).RunAsync(),
                    context.Stop
                );
        }
        finally
        {
            status.Clear();
        }

        async Task<int> VerifyAsync()
        {
            CutoverReport report;
            try
            {
                report = await ConnectAsync(
                    from,
                    to,
                    environment,
                    (source, target) =>
                        new CutoverVerifier(source, target, scope, context.Time, status) { AllowsSizeRetention = call.Has(_allowSizeRetention) }.RunAsync(
                            idleTime,
                            context.Stop
                        ),
                    context.Stop
                );
            }
            catch (Exception error) when (error is KafkaException or HostException)
            {
                report = new([new(Severity.Critical, "unverified", error.Message, "Correct the problem and verify again.")]);
            }

            status.Clear();
            context.Out.WriteLine(call.Has(_json) ? report.ToJson() : report.ToText());
            return report.IsSafe ? 0 : 1;
        }

        TopicFilter? FilterOf(Argument argument) => call.Has(argument) ? new(string.Join(',', call.ValuesOf(argument))) : null;

        int InRange(Argument argument, int min, int max) =>
            call.LongOf(argument) is var value && value >= min && value <= max
                ? (int)value
                : throw _parser.Error($"argument {argument}: must be between {min} and {max}");
    }

    private static async Task<T> ConnectAsync<T>(
        Dictionary<string, string> from,
        Dictionary<string, string> to,
        ClientEnvironment environment,
        Func<MigrationCluster, MigrationCluster, Task<T>> run,
        CancellationToken stop
    )
    {
        await using var source = await MigrationCluster.ConnectAsync("source", from, environment, stop);
        await using var target = await MigrationCluster.ConnectAsync("target", to, environment, stop);
        if (await source.IsSameAsAsync(target, stop))
            throw new VerbException($"--from and --to are the same cluster, with ID {source.Description.ClusterId}.");
        return await run(source, target);
    }

    // The connectors do not accept providers, so variables are resolved here.
    private static Dictionary<string, string> PropertiesOf(ArgumentSet call, Argument servers, Argument file)
    {
        ToolOptions.CheckBootstrapServers(call.Required(servers));
        var properties = ConfigVariables
            .ResolveIn(ToolClients.LoadProperties(call.ValueOf(file)))
            .Where(pair => !pair.Key.StartsWith(ConfigVariables.Key, StringComparison.Ordinal))
            .ToDictionary();
        properties["bootstrap.servers"] = call.Required(servers);
        return LoginFile.Complete(properties);
    }
}
