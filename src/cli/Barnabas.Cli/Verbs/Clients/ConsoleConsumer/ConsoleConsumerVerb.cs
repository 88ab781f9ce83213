using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Clients.ConsoleConsumer.Formatting;
using Barnabas.Cli.Verbs.Clients.SchemaTools;
using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Configuration;
using Barnabas.Operations.Probing;
using Barnabas.Protocol;
using Barnabas.Server.Jvm;
using Microsoft.Extensions.Logging;
using BatchConsumer = Barnabas.Client.Consumer.Consumer<object?, object?>;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer;

/// <summary>kafka-console-consumer: prints the records of topics.</summary>
/// <param name="tool">The format of kafka-avro-console-consumer or one of its siblings, which decode each record with its schema.</param>
internal sealed class ConsoleConsumerVerb(SchemaTool? tool = null) : Verb
{
    private const int StoppedStatus = 130;

    private readonly ConsoleConsumerOptions _all = new(tool);

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var options = _all.Parser.ParseOrHelp(arguments);
        _all.Check(options, tool is null ? context.Out : context.Error);
        var environment = ToolEnvironment.Of(context);
        var logger = environment.LoggerFactory.CreateLogger("org.apache.kafka.tools.consumer.ConsoleConsumer");
        var (className, properties) = (options.Required(_all.Formatter), _all.FormatterProperties(options));
        var known = new ToolProperties(properties);
        var consumerOptions = ConsumerOptions.Parse(LoginFile.Complete(_all.ConsumerProperties(options)));
        using var decoder = SchemaTool.All.Any(format => format.FormatterClass == className)
            ? new SchemaFieldDecoder(known, _all.ClientFile(options), consumerOptions.EnableAutoCommit, context.Stop)
            : null;
        var formatter = decoder is null ? MessageFormatters.Create(className, properties, logger) : new DefaultMessageFormatter(known, decoder, logger);
        await context.Out.FlushAsync();
        var printer = new RecordPrinter(context, formatter, logger, options.IntOrNull(_all.MaxMessages), options.Has(_all.SkipOnError))
        {
            Times = TimeRangeReader.Parse(context, options.ValueOf(_all.Since), options.ValueOf(_all.Until)),
            Key = options.ValueOf(_all.Key) is { } key ? new(key) : null,
        };
        var status = 0;
        try
        {
            await using var consumer =
                printer.Times == TimeRange.All ? new BatchConsumer(consumerOptions, Deserializers.Ignore, Deserializers.Ignore, environment) : null;
            if (consumer is not null)
                Subscribe(consumer, options);
            using var reading = CancellationTokenSource.CreateLinkedTokenSource(context.Stop);
            var explaining = new ConsumerHints(context, _all, options, () => printer.Count == 0).RunAsync(environment, reading.Token);
            try
            {
                status = await (
                    consumer is null
                        ? new TimeRangeReader(context, _all, options, printer).ReadAsync(consumerOptions, environment, Timeout(options))
                        : ReadAsync(context, consumer, printer, Timeout(options), logger)
                );
            }
            finally
            {
                await reading.CancelAsync();
                await explaining;
            }
        }
        finally
        {
            printer.PrintSummary();
            if (options.Has(_all.SystestEvents))
                context.Out.WriteLine("shutdown_complete");
        }

        return status;
    }

    private static async Task<int> ReadAsync(VerbContext context, BatchConsumer consumer, RecordPrinter printer, TimeSpan timeout, ILogger logger)
    {
        try
        {
            while (!printer.IsDone)
            {
                try
                {
                    using var batches = await consumer.PollBatchesAsync(timeout, context.Stop);
                    if (batches is null)
                    {
                        ToolLogMessages.Terminating(logger, new("", null));
                        context.Error.WriteLine("org.apache.kafka.common.errors.TimeoutException");
                        if (context.StallWarningDelay >= timeout && consumer.Assignment.Count == 0)
                            context.WriteHint(Hints.TimeoutBeforeJoin);
                        return 0;
                    }

                    printer.Print(batches);
                }
                finally
                {
                    // Commit offsets only for records that were printed.
                    consumer.ConfirmPolled();
                    if (printer.StoppedAt is { } next)
                        consumer.Seek(next.Partition, next.Offset);
                }
            }

            return printer.ExitCode;
        }
        catch (OperationCanceledException) when (context.Stop.IsCancellationRequested)
        {
            return StoppedStatus;
        }
        catch (KafkaException error)
        {
            ToolLogMessages.Terminating(logger, FailureReason.Of(error));
            return 1;
        }
    }

    private void Subscribe(BatchConsumer consumer, ArgumentSet options)
    {
        if (options.Has(_all.Include))
        {
            consumer.Subscribe(options.TopicPatternOf(_all.Include));
            return;
        }

        var topic = options.Required(_all.Topic);
        if (!options.Has(_all.Partition))
        {
            consumer.Subscribe([topic]);
            return;
        }

        var partition = new TopicPartition(topic, options.IntOf(_all.Partition));
        consumer.Assign([partition]);
        switch (_all.Offset(options))
        {
            case ConsoleConsumerOptions.Earliest:
                consumer.SeekToBeginning(partition);
                break;
            case ConsoleConsumerOptions.Latest:
                consumer.SeekToEnd(partition);
                break;
            case var offset:
                consumer.Seek(partition, offset);
                break;
        }
    }

    private TimeSpan Timeout(ArgumentSet options) =>
        options.Has(_all.TimeoutMs) && options.LongOf(_all.TimeoutMs) is >= 0 and <= int.MaxValue and var timeout
            ? TimeSpan.FromMilliseconds(timeout)
            : System.Threading.Timeout.InfiniteTimeSpan;
}
