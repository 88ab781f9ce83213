using System.Collections.Concurrent;
using Barnabas.Broker.Node;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Transport.Server;

namespace Barnabas.Broker.Requests;

/// <summary>
/// A serialized, length-prefixed response and the owners of its spliced buffers. Pooled: the connection's write loop disposes it exactly once.
/// </summary>
internal sealed class ResponseFrame : IOutgoingFrame
{
    private const int MaxPooled = 256;
    private const int MaxKeptBytes = 4 * 1024 * 1024;
    private const int MaxUncountedBytes = 8 * 1024;
    private static readonly long MaxTotalKeptBytes = MemoryBudgets.OfProcess.ResponseBuffers;
    private static readonly ConcurrentQueue<ResponseFrame> Pool = new();
    private static int pooled;

    // The buffers that frames have kept from earlier responses, whether or not they are in use again. No request's meter counts them.
    private static long totalKeptBytes;

    private readonly MessageWriter _writer = new();
    private readonly ResponseHeader _header = new();
    private List<IDisposable>? _owners;
    private RequestMeter? _memory;
    private int _keptBytes;

    public long LengthInBytes => _writer.WrittenLength;

    /// <exception cref="MemoryLimitException">The meter rejected the memory for the response.</exception>
    public static ResponseFrame Create(
        int correlationId,
        IResponse response,
        short version,
        short headerVersion,
        ErrorCounts? errors = null,
        MemoryMeter? meter = null
    )
    {
        if (Pool.TryDequeue(out var frame))
            Interlocked.Decrement(ref pooled);
        else
            frame = new ResponseFrame();
        frame._writer.Meter = meter;
        frame._writer.ErrorCounts = errors;
        try
        {
            var mark = frame._writer.BeginFrame();
            frame._header.CorrelationId = correlationId;
            frame._header.Write(frame._writer, headerVersion);
            response.Write(frame._writer, version);
            frame._writer.EndFrame(mark);
        }
        catch
        {
            frame.Dispose();
            throw;
        }
        return frame;
    }

    /// <summary>Takes over the resources that a request holds until its response is sent.</summary>
    public void TakeOver(RequestContext context)
    {
        (_owners, _memory) = (context.TakeUntilSent(), context.Memory);
        _memory.BeginSending();
    }

    public void AppendTo(List<ReadOnlyMemory<byte>> segments)
    {
        var written = _writer.Segments;
        for (var i = 0; i < written.Count; i++)
            segments.Add(written[i]);
    }

    public void Dispose()
    {
        _memory?.Release();
        (_memory, _writer.Meter) = (null, null);
        if (_owners is { } owners)
        {
            _owners = null;
            foreach (var owner in owners)
                owner.Dispose();
        }
        var isKept = _writer.WrittenLength <= MaxKeptBytes && TryKeepBuffer();
        _writer.Reset();
        if (isKept && Interlocked.Increment(ref pooled) <= MaxPooled)
        {
            Pool.Enqueue(this);
            return;
        }
        if (isKept)
            Interlocked.Decrement(ref pooled);
        Interlocked.Add(ref totalKeptBytes, -_keptBytes);
        _writer.Dispose();
    }

    private bool TryKeepBuffer()
    {
        if (_writer.Capacity <= Math.Max(MaxUncountedBytes, _keptBytes))
            return true;
        var growth = _writer.Capacity - _keptBytes;
        _keptBytes += growth;
        return Interlocked.Add(ref totalKeptBytes, growth) <= MaxTotalKeptBytes;
    }
}
