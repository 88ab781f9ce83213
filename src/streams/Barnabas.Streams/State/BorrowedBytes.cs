namespace Barnabas.Streams.State;

/// <summary>
/// A nullable key or value in memory that its owner reuses. Copy it to keep it after the call. Unlike <c>ReadOnlyMemory&lt;byte&gt;?</c>, it never turns a null
/// array into empty bytes.
/// </summary>
internal readonly struct BorrowedBytes(ReadOnlyMemory<byte> memory, bool hasValue = true)
{
    public bool HasValue => hasValue;

    public ReadOnlySpan<byte> Span => memory.Span;

    /// <summary>The length in bytes, or -1 for null.</summary>
    public int Length => hasValue ? memory.Length : -1;

    public ReadOnlyMemory<byte>? Memory => hasValue ? memory : default(ReadOnlyMemory<byte>?);

    public static implicit operator BorrowedBytes(byte[]? bytes) => new(bytes, bytes is not null);

    public byte[]? ToArray() => hasValue ? memory.ToArray() : null;
}
