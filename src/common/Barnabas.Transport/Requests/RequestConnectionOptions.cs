using System.Buffers;
using Barnabas.Protocol.Buffers;

namespace Barnabas.Transport.Requests;

/// <summary>Options for a <see cref="RequestConnection"/>.</summary>
public sealed record RequestConnectionOptions
{
    /// <summary>Sent in the header of every request; null leaves it out.</summary>
    public required string? ClientId { get; init; }

    /// <summary>The default request timeout. The connection is closed when it expires.</summary>
    public required TimeSpan RequestTimeout { get; init; }

    /// <summary>The maximum response size. A larger response closes the connection before memory is allocated for it.</summary>
    public int MaxResponseBytes { get; init; } = 256 * 1024 * 1024;

    /// <summary>The pool for the frames of pooled responses.</summary>
    public ArrayPool<byte> Frames { get; init; } = ByteArrayPool.Instance;
}
