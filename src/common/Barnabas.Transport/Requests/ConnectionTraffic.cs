namespace Barnabas.Transport.Requests;

/// <summary>The frames and bytes, before encryption, of a set of outgoing connections. Thread-safe.</summary>
internal sealed class ConnectionTraffic
{
    private long _requests;
    private long _responses;
    private long _bytesSent;
    private long _bytesReceived;

    public long Requests => Interlocked.Read(ref _requests);

    public long Responses => Interlocked.Read(ref _responses);

    public long BytesSent => Interlocked.Read(ref _bytesSent);

    public long BytesReceived => Interlocked.Read(ref _bytesReceived);

    public void CountRequests(int count, List<ReadOnlyMemory<byte>> segments)
    {
        Interlocked.Add(ref _requests, count);
        foreach (var segment in segments)
            Interlocked.Add(ref _bytesSent, segment.Length);
    }

    public void CountResponse(int bytes)
    {
        Interlocked.Increment(ref _responses);
        Interlocked.Add(ref _bytesReceived, bytes);
    }
}
