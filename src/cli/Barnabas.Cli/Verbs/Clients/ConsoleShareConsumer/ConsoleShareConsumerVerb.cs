using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Clients.ConsoleConsumer;
using Barnabas.Cli.Verbs.Clients.ConsoleConsumer.Formatting;
using Barnabas.Client;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Server.Jvm;
using Microsoft.Extensions.Logging;
using BytesConsumer = Barnabas.Client.Consumer.Sharing.ShareConsumer<byte[]?, byte[]?>;

namespace Barnabas.Cli.Verbs.Clients.ConsoleShareConsumer;

/// <summary>kafka-console-share-consumer: consumes and prints records as a share group member.</summary>
internal sealed class ConsoleShareConsumerVerb : Verb
{
    private const int StoppedStatus = 130;

    private readonly ConsoleShareConsumerOptions _all = new();

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var options = _all.Parser.ParseOrHelp(arguments);
        _all.Check(options, context.Out);
        var environment = ToolEnvironment.Of(context);
        var logger = environment.LoggerFactory.CreateLogger("org.apache.kafka.tools.consumer.ConsoleShareConsumer");
        var formatter = MessageFormatters.Create(options.Required(_all.Formatter), _all.FormatterProperties(options), logger);
        var consumerOptions = ToolOptions.ShareConsumerOptionsOf(LoginFile.Complete(_all.ConsumerProperties(options)));
        await context.Out.FlushAsync();
        var printer = new RecordPrinter(context, formatter, logger, options.IntOrNull(_all.MaxMessages), options.Has(_all.RejectOnError));
        try
        {
            // Disposal sends pending acknowledgements and releases unprinted records.
            await using var consumer = new BytesConsumer(consumerOptions, Deserializers.ByteArray, Deserializers.ByteArray, environment);
            consumer.Subscribe([_all.Topic(options)]);
            return await ReadAsync(context, consumer, printer, options, logger);
        }
        finally
        {
            printer.PrintSummary();
            if (options.Has(_all.SystestEvents))
                context.Out.WriteLine("shutdown_complete");
        }
    }

    private async Task<int> ReadAsync(VerbContext context, BytesConsumer consumer, RecordPrinter printer, ArgumentSet options, ILogger logger)
    {
        var type = _all.AcknowledgeType(options);
        var timeout =
            options.Has(_all.TimeoutMs) && options.IntOf(_all.TimeoutMs) is >= 0 and var ms ? TimeSpan.FromMilliseconds(ms) : Timeout.InfiniteTimeSpan;
        try
        {
            while (!printer.IsDone)
            {
                var records = await consumer.PollAsync(timeout, context.Stop);
                if (records.Count == 0)
                {
                    ToolLogMessages.Terminating(logger, new("", null));
                    context.Error.WriteLine("org.apache.kafka.common.errors.TimeoutException");
                    return 0;
                }

                foreach (var record in records)
                {
                    var outcome = Print(printer, record, options.Has(_all.RejectOnError), logger) ? type : AcknowledgeType.Reject;
                    consumer.Acknowledge(record, printer.TryFlush() ? outcome : AcknowledgeType.Release);
                    if (printer.IsDone)
                        break;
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
        finally
        {
            printer.TryFlush();
        }
    }

    private static bool Print(RecordPrinter printer, in ShareConsumeResult<byte[]?, byte[]?> record, bool rejectsErrors, ILogger logger)
    {
        try
        {
            printer.Print(new PrintableRecord(record));
            return true;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // Deserializers receive arbitrary bytes and may throw any exception.
            if (!rejectsErrors)
                throw new VerbException($"Error processing message of {record.Record.TopicPartition} at offset {record.Record.Offset}: {error.Message}", error);
            ToolLogMessages.Rejecting(logger, FailureReason.Of(error));
            return false;
        }
    }
}
