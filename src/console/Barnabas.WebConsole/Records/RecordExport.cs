using System.Globalization;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>One export. It contains every record that matches, or it ends with an error line. Not thread-safe.</summary>
internal sealed class RecordExport(RecordFilter filter, RecordDecoder decoder, bool isKorean)
{
    private const string Undecided = "Records that may match, but could not be searched: {0}. The first is at offset {1} of partition {2}: {3}";

    private (long Offset, int Partition, string? Error) _firstUndecided;
    private long _undecided;

    /// <summary>The reason why the export is incomplete, or null.</summary>
    public string? Problem { get; private set; }

    /// <exception cref="IOException">The export failed or was canceled. The HTTP server would end a response normally after a cancellation.</exception>
    public async Task WriteAsync(IAsyncEnumerable<ConsumeResult<byte[]?, byte[]?>> records, RecordFile file, CancellationToken stop)
    {
        try
        {
            await WriteMatchesAsync(records, file, stop);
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
            await file.WriteErrorAsync(Problem);
            throw new IOException("The export is incomplete.", error);
        }
        if (_undecided == 0)
            return;
        // The response ends normally, so that one bad record does not keep the user from the matches.
        var (offset, partition, cause) = _firstUndecided;
        cause ??= Translate("The JSON is too deep or too large.");
        Problem = string.Format(CultureInfo.InvariantCulture, Translate(Undecided), Wording.Count(_undecided), offset, partition, cause);
        await file.WriteErrorAsync(Problem);
    }

    private string Translate(string english) => Wording.Of(english, isKorean);

    private async Task WriteMatchesAsync(IAsyncEnumerable<ConsumeResult<byte[]?, byte[]?>> records, RecordFile file, CancellationToken stop)
    {
        await foreach (var record in records.WithCancellation(stop))
        {
            if (await decoder.DecodeCandidateAsync(record, stop) is not { } decoded)
                continue;
            var matches = filter.Matches(decoded);
            if (matches == true)
                file.Write(decoded);
            else if (matches is null && _undecided++ == 0)
                _firstUndecided = (record.Offset, record.Partition, decoded.Value.Error ?? decoded.Key.Error);
            if (file.IsFull)
                await file.FlushAsync(stop);
        }
        await file.FlushAsync(stop);
    }
}
