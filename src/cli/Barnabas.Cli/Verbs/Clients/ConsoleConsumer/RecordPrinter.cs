using System.Buffers;
using System.Text;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Clients.ConsoleConsumer.Formatting;
using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Operations.Probing;
using Barnabas.Protocol;
using Barnabas.SchemaRegistry;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer;

/// <summary>Prints fetched records to standard output, up to an optional limit.</summary>
/// <param name="context">The command context.</param>
/// <param name="formatter">The record formatter.</param>
/// <param name="logger">Logs records that cannot be formatted.</param>
/// <param name="maxRecords">The maximum number of records to print, or null for no limit.</param>
/// <param name="skipsErrors">Whether to skip records that cannot be formatted.</param>
internal sealed class RecordPrinter(VerbContext context, IMessageFormatter formatter, ILogger logger, int? maxRecords, bool skipsErrors)
{
    private const int FlushBytes = 64 * 1024;
    private const int BrokenPipe = 32;

    private readonly ArrayBufferWriter<byte> _buffer = new(2 * FlushBytes);
    private IOException? _writeError;
    private (TopicPartition Partition, long Offset)? _firstBuffered;

    /// <summary>The timestamps of the records to print.</summary>
    public TimeRange Times { get; init; } = TimeRange.All;

    /// <summary>The key of the records to print, or null for any.</summary>
    public KeyFilter? Key { get; init; }

    /// <summary>The number of records processed.</summary>
    public int Count { get; private set; }

    /// <summary>True if the limit was reached or the output is closed.</summary>
    public bool IsDone => _writeError is not null || (maxRecords >= 0 && Count >= maxRecords);

    /// <summary>1 if a write failed. A reader that exits early, such as <c>head</c>, is not a failure.</summary>
    public int ExitCode => _writeError is null or { HResult: BrokenPipe } ? 0 : 1;

    /// <summary>The position of the first unprinted record, or null until printing stops.</summary>
    public (TopicPartition Partition, long Offset)? StoppedAt { get; private set; }

    /// <exception cref="VerbException">A record cannot be printed, and errors are not skipped.</exception>
    public void Print(FetchedBatches batches, long endOffset = long.MaxValue)
    {
        try
        {
            foreach (var batch in batches)
            foreach (var record in batch.Records())
            {
                if (record.Offset < batches.FirstOffset || record.Offset >= endOffset || !Times.Contains(record.Timestamp))
                    continue;
                var printable = new PrintableRecord(batches.TopicPartition, batch.TimestampType, record);
                Count++;
                try
                {
                    if (Key is not null && !HasKey(printable, Key))
                    {
                        Count--;
                        continue;
                    }
                    _firstBuffered ??= (batches.TopicPartition, record.Offset);
                    formatter.Write(printable, _buffer);
                }
                catch (Exception error) when (error is SchemaRegistryException or OperationCanceledException)
                {
                    // The record is not at fault, so it is neither skipped nor committed.
                    Count--;
                    StoppedAt = (batches.TopicPartition, record.Offset);
                    throw;
                }
                catch (Exception error) when (error is not OutOfMemoryException)
                {
                    // Deserializers receive arbitrary bytes and may throw any exception.
                    if (!skipsErrors)
                    {
                        // As in Kafka, the group continues after the bad record.
                        StoppedAt = (batches.TopicPartition, record.Offset + 1);
                        throw new VerbException($"Error processing message of {batches.TopicPartition} at offset {record.Offset}: {error.Message}", error);
                    }

                    ToolLogMessages.Skipping(logger, FailureReason.Of(error));
                }

                if (_buffer.WrittenCount >= FlushBytes)
                    TryFlush();
                if (!IsDone)
                    continue;
                StoppedAt = (batches.TopicPartition, record.Offset + 1);
                return;
            }
        }
        finally
        {
            if (!TryFlush())
                StoppedAt = _firstBuffered;
        }
    }

    /// <summary>Formats one record into the output buffer. Formatter exceptions propagate.</summary>
    public void Print(in PrintableRecord record)
    {
        Count++;
        formatter.Write(record, _buffer);
    }

    /// <summary>Writes the buffered records. Returns false if this or an earlier write failed, in which case they must not be committed.</summary>
    public bool TryFlush()
    {
        if (_writeError is not null)
            return false;
        try
        {
            context.OutputStream.Write(_buffer.WrittenSpan);
            context.OutputStream.Flush();
        }
        catch (IOException error)
        {
            _writeError = error;
            return false;
        }

        _buffer.ResetWrittenCount();
        _firstBuffered = null;
        return true;
    }

    /// <summary>Prints the summary to standard error. Call it after the consumer is closed, because this write can fail too.</summary>
    public void PrintSummary()
    {
        if (_writeError is not null)
            context.Error.WriteLine($"Unable to write to standard out, closing consumer.{(ExitCode == 0 ? "" : $" {_writeError.Message}")}");
        context.Error.WriteLine($"Processed a total of {Count} messages");
    }

    private bool HasKey(in PrintableRecord record, KeyFilter filter) =>
        record.Key is { } key && (filter.Matches(key.Span) || (formatter.DecodeKey(record) is { } text && filter.Matches(Encoding.UTF8.GetBytes(text))));
}
