using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.Offsets;

/// <summary>kafka-get-offsets: prints one topic:partition:offset line per partition.</summary>
internal sealed class GetOffsetsVerb : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser("Shows offsets of partitions.");
        var server = parser.Value("--bootstrap-server/--broker-list", "REQUIRED. The servers to connect to.", metavar: "HOST:PORT");
        var topicPartitions = parser.Value(
            "--topic-partitions",
            "Comma-separated topic:partition patterns. The partition is a number, a range with an exclusive end, or omitted for all.",
            metavar: "VALUE"
        );
        var topic = parser.Value("--topic", "The topic, or a regular expression. Defaults to all topics.");
        var partitions = parser.Value("--partitions", "Comma-separated list of partitions. Defaults to all partitions.", metavar: "LIST");
        var time = parser.Value("--time", "A timestamp, to find the first offset at or after it, or a special value.", defaultValue: "latest");
        var config = parser.Value("--command-config", "Properties of the admin client.", metavar: "FILE");
        var excludeInternal = parser.Flag("--exclude-internal-topics", "Exclude internal topics.");
        var options = Parse(parser.WithJson(), arguments);
        context.Listing = options.IsJsonRequested ? new JsonListing() : null;
        options.Require(server);
        if (options.Has(topicPartitions) && (options.Has(topic) || options.Has(partitions)))
            throw new VerbException("Error occurred: --topic-partitions cannot be used with --topic or --partitions");
        var spec = ParseTime(options.Required(time));
        var filter = options.Has(topicPartitions)
            ? PartitionFilter.ParsePatterns(options.Required(topicPartitions))
            : PartitionFilter.Of(options.ValueOf(topic), options.ValueOf(partitions));
        await using var admin = ToolClients.Admin(context, options, server, config);
        try
        {
            await PrintAsync(context, admin, filter, spec, options.Has(excludeInternal));
            return 0;
        }
        catch (Exception error) when (error is KafkaException or TimeoutException)
        {
            throw new VerbException($"Error occurred: {error.Message}", error);
        }
    }

    private static ArgumentSet Parse(ArgumentParser parser, IReadOnlyList<string> arguments)
    {
        try
        {
            return parser.ParseOrHelp(arguments);
        }
        catch (OptionException error)
        {
            throw new VerbException($"Error occurred: {error.Message}", error);
        }
    }

    private static async Task PrintAsync(VerbContext context, AdminClient admin, PartitionFilter filter, OffsetSpec spec, bool excludeInternal)
    {
        var topics = (await admin.ListTopicsAsync(includeInternal: !excludeInternal, cancellationToken: context.Stop))
            .Select(topic => topic.Name)
            .Where(filter.AllowsTopic)
            .ToList();
        var found =
            from topic in await admin.DescribeTopicsAsync(topics, cancellationToken: context.Stop)
            from partition in topic.Value.Value.Partitions
            select new TopicPartition(topic.Key, partition.Partition);
        var offsets = await admin.ListOnlineOffsetsAsync(found.Where(filter.Allows), spec, cancellationToken: context.Stop);
        var online = offsets.Where(pair => pair.Value.Error?.ErrorCode != ErrorCode.LeaderNotAvailable).ToDictionary();
        foreach (var partition in offsets.Keys.Except(online.Keys))
            context.Error.WriteLine($"Error: topic-partition {partition.Topic}:{partition.Partition} does not have a leader. Skip getting offsets");
        if (online.Count == 0)
            throw new VerbException("Error occurred: Could not match any topic-partitions with the specified filters");
        foreach (var (partition, outcome) in online.OrderBy(pair => pair.Key.Topic, StringComparer.Ordinal).ThenBy(pair => pair.Key.Partition))
            if (outcome.Error is { } error)
                context.Error.WriteLine($"Skip getting offsets for topic-partition {partition.Topic}:{partition.Partition} due to error: {error.Message}");
            else if (context.Listing is { } listing)
                listing.Add(
                    ["TOPIC", "PARTITION", "OFFSET"],
                    [partition.Topic, $"{partition.Partition}", outcome.Value.Offset < 0 ? "-" : outcome.Value.Offset.ToString(CultureInfo.InvariantCulture)]
                );
            else
                context.Out.WriteLine(
                    $"{partition.Topic}:{partition.Partition}:{(outcome.Value.Offset < 0 ? "" : outcome.Value.Offset.ToString(CultureInfo.InvariantCulture))}"
                );
    }

    private static OffsetSpec ParseTime(string text) =>
        text switch
        {
            "latest" or "-1" => OffsetSpec.Latest,
            "earliest" or "-2" => OffsetSpec.Earliest,
            "max-timestamp" or "-3" => OffsetSpec.MaxTimestamp,
            "earliest-local" or "-4" => OffsetSpec.EarliestLocal,
            "latest-tiered" or "-5" => OffsetSpec.LatestTiered,
            "earliest-pending-upload" or "-6" => OffsetSpec.EarliestPendingUpload,
            _ => long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var timestamp)
                ? OffsetSpec.ForTimestamp(timestamp)
                : throw new VerbException(
                    $"Error occurred: Malformed time argument {text}. Please use -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or "
                        + $"earliest-local / -5 or latest-tiered / -6 or earliest-pending-upload, or a specified long format timestamp"
                ),
        };
}
