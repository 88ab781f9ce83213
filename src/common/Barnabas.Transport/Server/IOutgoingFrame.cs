namespace Barnabas.Transport.Server;

/// <summary>A response ready to send, with its length prefix. The connection disposes it after sending or dropping it.</summary>
public interface IOutgoingFrame : IDisposable
{
    /// <summary>The size including the length prefix.</summary>
    long LengthInBytes { get; }

    /// <summary>Adds the memory to send, in order; it stays valid until disposal.</summary>
    void AppendTo(List<ReadOnlyMemory<byte>> segments);
}
