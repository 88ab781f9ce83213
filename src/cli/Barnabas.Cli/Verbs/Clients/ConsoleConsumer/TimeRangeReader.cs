using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Operations.Probing;
using Barnabas.Protocol;
using Barnabas.Server.Jvm;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer;

/// <summary>Prints the records of <c>--since</c> and <c>--until</c>. It follows the topics until the end of the range has passed.</summary>
internal sealed class TimeRangeReader(VerbContext context, ConsoleConsumerOptions all, ArgumentSet options, RecordPrinter printer)
{
    /// <exception cref="VerbException">A bound is invalid.</exception>
    public static TimeRange Parse(VerbContext context, string? since, string? until)
    {
        try
        {
            return TimeRange.Parse(since, until, context.Time);
        }
        catch (FormatException error)
        {
            throw new VerbException($"Invalid --since or --until: {error.Message}", error);
        }
    }

    public async Task<int> ReadAsync(ConsumerOptions consumer, ClientEnvironment environment, TimeSpan timeout)
    {
        await using var admin = new AdminClient(AdminClientOptions.Parse(LoginFile.Complete(all.ConsumerProperties(options))), environment);
        await using var reader = new RangeReader(RangeReader.WithoutGroup(consumer), environment);
        var partitions = await FindPartitionsAsync(admin);
        var follows = !HasEnded;
        var ranges = await printer.Times.FindOffsetsAsync(admin, partitions, consumer.IsolationLevel, context.Stop);
        reader.Assign(follows ? ranges.ToDictionary(range => range.Key, range => (range.Value.From, long.MaxValue)) : ranges);
        var fetchedAt = context.Time.GetTimestamp();
        while (reader.Remaining.Count > 0 && !printer.IsDone)
        {
            await reader.PollBatchesAsync(
                (batches, end) =>
                {
                    printer.Print(batches, end);
                    fetchedAt = context.Time.GetTimestamp();
                },
                context.Stop
            );
            if (!follows)
            {
                reader.ThrowIfStalled();
            }
            else if (HasEnded)
            {
                var ends = await TimeRange.ListOffsetsAsync(admin, partitions, OffsetSpec.Latest, consumer.IsolationLevel, context.Stop);
                reader.Assign(reader.Remaining.ToDictionary(range => range.Key, range => (range.Value.From, ends[range.Key])));
                follows = false;
            }
            else if (timeout >= TimeSpan.Zero && context.Time.GetElapsedTime(fetchedAt) >= timeout)
            {
                break;
            }
        }
        return printer.ExitCode;
    }

    private bool HasEnded => printer.Times.Until <= context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private async Task<List<TopicPartition>> FindPartitionsAsync(AdminClient admin)
    {
        List<string> topics = options.ValueOf(all.Topic) is { } only
            ? [only]
            : await ConsumerHints.MatchAsync(admin, options.Required(all.Include), context.Stop);
        if (topics.Count == 0)
            throw new VerbException($"No topic matches {options.Required(all.Include)}.");
        var single = options.IntOrNull(all.Partition);
        List<TopicPartition> partitions = [];
        foreach (var (topic, described) in await admin.DescribeTopicsAsync(topics, cancellationToken: context.Stop))
        {
            if (described.Error is { ErrorCode: ErrorCode.UnknownTopicOrPartition })
                throw new VerbException($"Topic {topic} does not exist.");
            partitions.AddRange(
                described.Value.Partitions.Where(one => single is null || one.Partition == single).Select(one => new TopicPartition(topic, one.Partition))
            );
        }
        return partitions.Count > 0 ? partitions : throw new VerbException($"Topic {topics[0]} has no partition {single}.");
    }
}
