using System.Globalization;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>One export. It contains every record that matches, or it ends with an error line. Not thread-safe.</summary>
internal sealed class RecordExport(RecordFilter filter, RecordDecoder decoder, bool isCsv, bool isKorean)
{
    private const string Undecided = "Records that may match, but could not be searched: {0}. The first is at offset {1} of partition {2}: {3}";

    private (long Offset, int Partition, string? Error) _firstUndecided;
    private long _undecided;

    /// <summary>The reason why the export is incomplete, or null.</summary>
    public string? Problem { get; private set; }

    /// <exception cref="IOException">The export failed or was canceled. The HTTP server would end a response normally after a cancellation.</exception>
    public async Task WriteAsync(IAsyncEnumerable<ConsumeResult<byte[]?, byte[]?>> records, PipeWriter output, CancellationToken stop)
    {
        try
        {
            await RecordFile.WriteAsync(FilterAsync(records, stop), isCsv, output, stop);
        }
        catch (Exception error)
        {
            Problem = error switch
            {
                KafkaException or FormatException => error.Message,
                OperationCanceledException or ObjectDisposedException => Translate("The download was canceled, the console stopped or the session ended."),
                _ => Translate("Internal error."),
            };
            // A proxy that uses HTTP/1.0 cannot detect an aborted response.
            await RecordFile.WriteErrorAsync(Problem, isCsv, output);
            throw new IOException("The export is incomplete.", error);
        }
        if (_undecided == 0)
            return;
        // The response ends normally, so that one bad record does not keep the user from the matches.
        var (offset, partition, cause) = _firstUndecided;
        cause ??= Translate("The JSON is too deep or too large.");
        Problem = string.Format(CultureInfo.InvariantCulture, Translate(Undecided), Wording.Count(_undecided), offset, partition, cause);
        await RecordFile.WriteErrorAsync(Problem, isCsv, output);
    }

    private string Translate(string english) => Wording.Of(english, isKorean);

    private async IAsyncEnumerable<DecodedRecord> FilterAsync(
        IAsyncEnumerable<ConsumeResult<byte[]?, byte[]?>> records,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        await foreach (var record in records.WithCancellation(stop))
        {
            if (await decoder.DecodeCandidateAsync(record, stop) is not { } decoded)
                continue;
            var matches = filter.Matches(decoded);
            if (matches == true)
                yield return decoded;
            else if (matches is null && _undecided++ == 0)
                _firstUndecided = (record.Offset, record.Partition, decoded.Value.Error ?? decoded.Key.Error);
        }
    }
}
