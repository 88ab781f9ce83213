using System.Buffers.Binary;
using System.Collections.Concurrent;
using Barnabas.Transport.Server;

namespace Barnabas.Transport.Tests.Server;

/// <summary>
/// Echoes each frame. The first byte selects special behavior: 'w' waits until released, 'n' has no response, 'x' is invalid, and 'b' has a response that fails
/// to send.
/// </summary>
internal sealed class EchoHandler : IFrameHandler
{
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ConcurrentQueue<byte> Entered { get; } = new();

    public ConcurrentQueue<string> CloseReasons { get; } = new();

    public SemaphoreSlim ClosedSignal { get; } = new(0);

    public SemaphoreSlim EnteredSignal { get; } = new(0);

    /// <summary>Called first for each frame, on the dispatching thread.</summary>
    public Action<ServerConnection>? Entering { get; set; }

    /// <summary>Selects the pipelined frames by their first byte. By default, none are pipelined.</summary>
    public Func<byte, bool> Pipelined { get; set; } = _ => false;

    /// <summary>Called when a connection has ended.</summary>
    public Action? Closing { get; set; }

    public bool IsPipelined(ServerConnection connection, Frame frame) => Pipelined(frame.Memory.Span[0]);

    public void Release() => _release.TrySetResult();

    public async ValueTask<IOutgoingFrame?> HandleAsync(ServerConnection connection, Frame frame)
    {
        using (frame)
        {
            Entering?.Invoke(connection);
            var first = frame.Memory.Span[0];
            Entered.Enqueue(first);
            EnteredSignal.Release();
            if (first == (byte)'x')
                throw new FrameException("an x is not understood");
            if (first == (byte)'w')
                await _release.Task;
            return first switch
            {
                (byte)'n' => null,
                (byte)'b' => new Broken(),
                _ => new Echo(frame.Memory.ToArray()),
            };
        }
    }

    public void OnClosed(ServerConnection connection)
    {
        CloseReasons.Enqueue(connection.CloseReason!);
        ClosedSignal.Release();
        Closing?.Invoke();
    }

    private sealed class Echo(byte[] bytes) : IOutgoingFrame
    {
        private readonly byte[] _prefix = Prefix(bytes.Length);

        public long LengthInBytes => 4 + bytes.Length;

        public void AppendTo(List<ReadOnlyMemory<byte>> segments)
        {
            segments.Add(_prefix);
            segments.Add(bytes);
        }

        public void Dispose() { }

        private static byte[] Prefix(int length)
        {
            var prefix = new byte[4];
            BinaryPrimitives.WriteInt32BigEndian(prefix, length);
            return prefix;
        }
    }

    private sealed class Broken : IOutgoingFrame
    {
        public long LengthInBytes => 1;

        public void AppendTo(List<ReadOnlyMemory<byte>> segments) => throw new InvalidOperationException("what was to be sent is gone");

        public void Dispose() { }
    }
}
