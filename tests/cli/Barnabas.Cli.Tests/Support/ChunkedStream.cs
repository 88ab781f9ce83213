namespace Barnabas.Cli.Tests.Support;

/// <summary>A stream that returns short reads, like a pipe or terminal.</summary>
internal sealed class ChunkedStream(byte[] bytes, Random random, int maxChunkBytes) : MemoryStream(bytes)
{
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        base.ReadAsync(buffer[..Math.Min(buffer.Length, random.Next(1, maxChunkBytes + 1))], cancellationToken);
}
