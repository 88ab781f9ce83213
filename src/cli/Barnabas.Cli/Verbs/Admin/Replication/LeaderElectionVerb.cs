using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.Replication;

/// <summary>
/// kafka-leader-election, and the legacy kafka-preferred-replica-election, which elects preferred leaders for all partitions or those listed in a file.
/// </summary>
internal sealed class LeaderElectionVerb(bool preferredOnly) : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser(
            "This tool attempts to elect a new leader for a set of topic partitions. "
                + "The type of elections supported are preferred replicas and unclean replicas."
        );
        var server = parser.Value("--bootstrap-server", "REQUIRED: The servers to connect to.", metavar: "HOST:PORT");
        var config = parser.Value("--command-config", "Properties of the admin client.", metavar: "FILE");
        var oldConfig = parser.Value("--admin.config", "(DEPRECATED) The former name of --command-config.", metavar: "FILE");
        var file = parser.Value("--path-to-json-file", "A file of partitions: {\"partitions\":[{\"topic\":\"foo\",\"partition\":1}]}.", metavar: "FILE");
        var topic = parser.Value("--topic", "The topic of one partition.", metavar: "NAME");
        var partition = parser.Value("--partition", "The partition of the topic.", metavar: "N");
        var all = parser.Flag("--all-topic-partitions", "Run the election for all eligible partitions.");
        var type = parser.Value("--election-type", "REQUIRED: preferred, or unclean if no in-sync replica is available.");
        var options = parser.ParseOrHelp(arguments);
        var missing = new[] { server, preferredOnly ? null : type }.Where(option => option is not null && !options.Has(option)).ToList();
        if (missing.Count > 0)
            throw new VerbException($"Missing required option(s): {string.Join(", ", missing.Select(option => option!.Name))}");
        options.Forbid(config, oldConfig);
        var isUnclean = !preferredOnly && TypeOf(options, type);
        var chosen = new[] { options.Has(topic), options.Has(all), options.Has(file) }.Count(given => given);
        if (chosen > 1)
            throw new VerbException("One and only one of the following options is required: topic, all-topic-partitions, path-to-json-file");
        if (chosen == 0 && !preferredOnly)
            throw new VerbException("One and only one of the following options is required: topic, all-topic-partitions, path-to-json-file");
        if (options.Has(topic) != options.Has(partition))
            throw new VerbException(options.Has(topic) ? "Missing required option(s): partition" : "Option partition is only allowed if topic is used");
        IReadOnlyCollection<TopicPartition>? requested =
            options.Has(file) ? PartitionFile.Read(options.Required(file))
            : options.Has(topic) ? [new TopicPartition(options.Required(topic), options.IntOf(partition))]
            : null;
        await using var admin = ToolClients.Admin(context, options, server, options.Has(oldConfig) ? oldConfig : config);
        var outcomes = await admin.ElectLeadersAsync(isUnclean ? ElectionType.Unclean : ElectionType.Preferred, requested, cancellationToken: context.Stop);
        return Report(context, outcomes, isUnclean ? "UNCLEAN" : "PREFERRED");
    }

    private static bool TypeOf(ArgumentSet options, Argument type)
    {
        return options.Required(type).ToLowerInvariant() switch
        {
            "preferred" => false,
            "unclean" => true,
            var other => throw new VerbException($"Cannot parse argument '{other}' of option election-type: expected preferred or unclean"),
        };
    }

    private static int Report(VerbContext context, IReadOnlyDictionary<TopicPartition, Outcome<Done>> outcomes, string type)
    {
        var done = outcomes.Where(o => o.Value.Error is null).Select(o => o.Key).ToList();
        var unneeded = outcomes.Where(o => o.Value.Error is KafkaException { ErrorCode: ErrorCode.ElectionNotNeeded }).Select(o => o.Key).ToList();
        var failed = outcomes.Where(o => o.Value.Error is not null and not KafkaException { ErrorCode: ErrorCode.ElectionNotNeeded }).ToList();
        if (done.Count > 0)
            context.Out.WriteLine($"Successfully completed leader election ({type}) for partitions {string.Join(", ", done)}");
        if (unneeded.Count > 0)
            context.Out.WriteLine($"Valid replica already elected for partitions {string.Join(", ", unneeded)}");
        foreach (var (partition, outcome) in failed)
            context.Out.WriteLine($"Error completing leader election ({type}) for partition: {partition}: {JavaErrors.Describe(outcome.Error!)}");
        if (failed.Count > 0)
            throw new VerbException(string.Create(CultureInfo.InvariantCulture, $"{failed.Count} replica(s) could not be elected"));
        return 0;
    }
}
