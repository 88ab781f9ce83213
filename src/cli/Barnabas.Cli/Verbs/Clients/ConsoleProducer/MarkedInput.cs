using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Barnabas.Configuration;

namespace Barnabas.Cli.Verbs.Clients.ConsoleProducer;

/// <summary>Converts input that starts with a byte order mark, as Windows saves and pipes it, to UTF-8. Other input is unchanged.</summary>
internal static class MarkedInput
{
    /// <returns>A stream that throws <see cref="DecoderFallbackException"/> if the input is not valid in the encoding of its mark.</returns>
    public static async ValueTask<Stream> OpenAsync(Stream input, CancellationToken cancellationToken)
    {
        var pipe = PipeReader.Create(input, new(bufferSize: 64 * 1024, leaveOpen: true));
        while (true)
        {
            // A terminal read cannot be cancelled, so cancel only the wait.
            var read = await pipe.ReadAsync(cancellationToken).AsTask().WaitAsync(cancellationToken);
            var head = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, TextInput.MaxMarkBytes)).ToArray();
            // A short first line must not wait for the next one.
            if (read.IsCompleted || head.Length == TextInput.MaxMarkBytes || head.ContainsAny("\r\n"u8))
            {
                var marked = TextInput.FindMarkedEncoding(head);
                pipe.AdvanceTo(read.Buffer.GetPosition(marked?.Preamble.Length ?? 0));
                return marked is null ? pipe.AsStream() : Encoding.CreateTranscodingStream(pipe.AsStream(), marked, TextInput.Utf8);
            }
            pipe.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }
}
