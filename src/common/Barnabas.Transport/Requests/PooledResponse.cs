using System.Buffers;

namespace Barnabas.Transport.Requests;

/// <summary>
/// A response whose byte fields are slices of a pooled frame. The holder disposes it once, after which
/// no slice of it may be touched.
/// </summary>
public sealed class PooledResponse<TResponse> : IDisposable
{
    private readonly ArrayPool<byte> _frames;
    private byte[]? _frame;

    internal PooledResponse(TResponse response, byte[] frame, int sizeInBytes, ArrayPool<byte> frames)
    {
        _frames = frames;
        Response = response;
        SizeInBytes = sizeInBytes;
        _frame = frame;
    }

    /// <summary>The decoded message.</summary>
    public TResponse Response { get; }

    /// <summary>Size of the frame on the wire, without its length prefix.</summary>
    public int SizeInBytes { get; }

    /// <summary>Returns the frame to the pool.</summary>
    public void Dispose()
    {
        var frame = Interlocked.Exchange(ref _frame, null);
        if (frame is not null)
            _frames.Return(frame);
    }
}
