using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Operations;
using Barnabas.Operations.Executing;
using Barnabas.Operations.Planning;
using Barnabas.Operations.Snapshots;

namespace Barnabas.Cli.Verbs.Admin.Maintenance;

/// <summary>barnabas topics set-replication: changes the replication factor of existing topics.</summary>
internal sealed class SetReplicationVerb : ChangeVerb
{
    private readonly Argument _names;
    private readonly Argument _topic;
    private readonly Argument _all;
    private readonly Argument _internal;
    private readonly Argument _factor;
    private readonly Argument _lowerFactor;

    public SetReplicationVerb()
        : base("topics set-replication", "Changes the replication factor of topics, and waits until the new replicas are in sync.")
    {
        _names = Parser.Positional("TOPIC", "The topic names.");
        _factor = Parser.Value("--replication-factor", "The new replication factor.", required: true, type: ArgumentType.Short, metavar: "N");
        _topic = Parser.Repeated("--topic", "A topic name; may be repeated.");
        _all = Parser.Flag("--all", "Select all topics, including the internal ones.");
        _internal = Parser.Flag("--internal", "Select the internal topics.");
        _lowerFactor = Parser.Flag("--lower-replication-factor", "Also remove replicas from topics that are not selected by name.");
    }

    protected override async Task ChangeAsync(ChangeSession session, ArgumentSet call, PlanOptions options)
    {
        var factor = (int)PositiveValueOf(call, _factor);
        var names = call.ValuesOf(_names)
            .Concat(call.ValuesOf(_topic))
            .SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
            .ToHashSet(StringComparer.Ordinal);
        bool[] selections = [names.Count > 0, call.Has(_all), call.Has(_internal)];
        if (selections.Count(isGiven => isGiven) != 1)
            throw Parser.Error("specify exactly one of: topic names, --all, --internal");
        options = options with { MayLowerFactor = names.Count > 0 || call.Has(_lowerFactor) };

        var initial = await session.StartAsync();
        var hasAllTopics = initial is { Quorum: not null, Gaps.Count: 0 };
        if (hasAllTopics && names.Except(initial.Partitions.Select(partition => partition.Id.Topic)).ToList() is { Count: > 0 } missing)
            throw new VerbException($"These topics do not exist: {Summaries.Of(missing)}");
        var executor = new PlanExecutor(session, IsSelected);
        var result = await executor.RunAsync(initial, cluster => ReplicationFactorPlanner.Plan(cluster, IsSelected, factor, options));
        await executor.ElectPreferredLeadersAsync(result, result.Partitions.Where(IsSelected).Select(partition => partition.Id));

        bool IsSelected(PartitionState partition) => call.Has(_all) || (call.Has(_internal) && partition.IsInternal) || names.Contains(partition.Id.Topic);
    }
}
