namespace Barnabas.Streams.State;

/// <summary>
/// A key or a value, or null, in memory that its owner reuses: whoever keeps it after the call copies it. Unlike <c>ReadOnlyMemory&lt;byte&gt;?</c>, it
/// never turns a null array into empty bytes.
/// </summary>
internal readonly struct LentBytes(ReadOnlyMemory<byte> memory, bool isThere = true)
{
    public bool IsThere => isThere;

    public ReadOnlySpan<byte> Span => memory.Span;

    /// <summary>How many bytes; -1 for null.</summary>
    public int Length => isThere ? memory.Length : -1;

    public ReadOnlyMemory<byte>? Memory => isThere ? memory : default(ReadOnlyMemory<byte>?);

    public static implicit operator LentBytes(byte[]? bytes) => new(bytes, bytes is not null);

    public byte[]? ToArray() => isThere ? memory.ToArray() : null;
}
