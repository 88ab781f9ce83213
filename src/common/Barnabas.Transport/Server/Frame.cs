namespace Barnabas.Transport.Server;

/// <summary>
/// One request without its length prefix, in pooled memory. Its last owner must dispose it exactly once; slices of <see cref="Memory"/> are valid until then.
/// </summary>
public readonly struct Frame : IDisposable
{
    private readonly FrameBuffer? _buffer;

    internal Frame(FrameBuffer buffer, int offset, int length)
    {
        _buffer = buffer;
        buffer.AddReference();
        Memory = buffer.Memory.Slice(offset, length);
    }

    /// <summary>The request, starting at its header. It is writable so that the broker can set base offsets in place.</summary>
    public Memory<byte> Memory { get; }

    /// <summary>Releases the memory.</summary>
    public void Dispose() => _buffer?.Release();
}
