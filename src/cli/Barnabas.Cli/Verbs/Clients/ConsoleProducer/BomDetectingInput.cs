using System.Text;

namespace Barnabas.Cli.Verbs.Clients.ConsoleProducer;

/// <summary>
/// Detects a byte order mark (BOM) in the input. A UTF-8 BOM is stripped, and UTF-16 or UTF-32 text, as piped on Windows, is transcoded to UTF-8. Input without
/// a BOM is unchanged.
/// </summary>
internal static class BomDetectingInput
{
    // Test UTF-32LE first, because its BOM starts with the UTF-16LE BOM.
    private static readonly Encoding[] Marked =
    [
        new UTF32Encoding(false, true),
        new UTF32Encoding(true, true),
        Encoding.UTF8,
        Encoding.Unicode,
        Encoding.BigEndianUnicode,
    ];

    /// <summary>Reads only the bytes needed to detect a BOM, so that interactive input is not delayed.</summary>
    public static async ValueTask<Stream> OpenAsync(Stream input, CancellationToken cancellationToken)
    {
        var begin = new byte[4];
        var count = 0;
        while (
            count < begin.Length && Array.Exists(Marked, encoding => encoding.Preamble.Length > count && encoding.Preamble.StartsWith(begin.AsSpan(0, count)))
        )
        {
            var reading = input.ReadAsync(begin.AsMemory(count, 1), cancellationToken);
            // A terminal read cannot be cancelled, so cancel only the wait.
            var read = reading.IsCompleted ? await reading : await reading.AsTask().WaitAsync(cancellationToken);
            if (read == 0)
                break;
            count += read;
        }

        var encoding = Array.Find(Marked, encoding => begin.AsSpan(0, count).StartsWith(encoding.Preamble));
        var rest = new PrefixedStream(begin[(encoding?.Preamble.Length ?? 0)..count], input);
        return encoding is null or UTF8Encoding
            ? rest
            : Encoding.CreateTranscodingStream(rest, encoding, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false));
    }

    /// <summary>Replays the bytes already read, then reads from the underlying stream.</summary>
    private sealed class PrefixedStream(byte[] begin, Stream rest) : Stream
    {
        private int _consumed;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_consumed == begin.Length)
                return rest.ReadAsync(buffer, cancellationToken);
            return ValueTask.FromResult(Take(buffer.Span));
        }

        public override int Read(byte[] buffer, int offset, int count) =>
            _consumed == begin.Length ? rest.Read(buffer, offset, count) : Take(buffer.AsSpan(offset, count));

        public override void Flush() { }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        private int Take(Span<byte> buffer)
        {
            var count = Math.Min(buffer.Length, begin.Length - _consumed);
            begin.AsSpan(_consumed, count).CopyTo(buffer);
            _consumed += count;
            return count;
        }
    }
}
