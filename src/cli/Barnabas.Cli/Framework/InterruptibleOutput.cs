using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Cli.Framework;

/// <summary>
/// Lets a process exit although the reader of its output has stalled. A blocked write cannot be interrupted, so a background thread performs it while the
/// caller waits. Once the process is exiting, the callers wait for a limited total time, after which the output counts as closed. Thread-safe.
/// </summary>
/// <param name="output">A pipe, socket or terminal.</param>
/// <param name="timeout">The total wait after <paramref name="exiting"/> is cancelled.</param>
/// <param name="exiting">Cancelled when the process is about to exit.</param>
internal sealed class InterruptibleOutput(Stream output, TimeSpan timeout, CancellationToken exiting) : Stream
{
    private const int MaxChunkBytes = 256 * 1024;

    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _requested = new(0);
    private readonly SemaphoreSlim _written = new(0);
    private Thread? _writer;
    private byte[] _chunk = [];
    private int _length;
    private Exception? _error;
    private TimeSpan _remaining = timeout;
    private bool _isAbandoned;

    /// <summary>Whether an abandoned write is discarded instead of failing, as standard error discards writes to a closed pipe.</summary>
    public bool DiscardsWrites { get; init; }

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Wraps standard output, unless it is a file.</summary>
    public static Stream OfOutput(Stream output, CancellationToken exiting) =>
        IsFile(descriptor: 1) ? output : new InterruptibleOutput(output, ExitTimeout, exiting);

    /// <summary>Wraps standard error, unless it is a file.</summary>
    public static Stream OfError(Stream error, CancellationToken exiting) =>
        IsFile(descriptor: 2) ? error : new InterruptibleOutput(error, ExitTimeout, exiting) { DiscardsWrites = true };

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <exception cref="IOException">The write failed, or was abandoned. The reader may still receive a part of it.</exception>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lock (_lock)
        {
            while (!buffer.IsEmpty && !_isAbandoned)
            {
                var chunk = buffer[..Math.Min(buffer.Length, MaxChunkBytes)];
                StartWriting(chunk);
                _isAbandoned = !WaitUntilWritten();
                if (_isAbandoned)
                    break;
                if (_error is not null)
                    ExceptionDispatchInfo.Throw(_error);
                buffer = buffer[chunk.Length..];
            }
            if (!buffer.IsEmpty && !DiscardsWrites)
                throw new IOException("The output's reader has stalled.");
        }
    }

    // Each write is flushed.
    public override void Flush() { }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private static bool IsFile(int descriptor)
    {
        if (OperatingSystem.IsWindows())
            return false;
        using var handle = new SafeFileHandle(descriptor, ownsHandle: false);
        try
        {
            return RandomAccess.GetLength(handle) >= 0;
        }
        catch (Exception error) when (error is NotSupportedException or IOException or UnauthorizedAccessException)
        {
            // It cannot seek, or is closed.
            return false;
        }
    }

    private void StartWriting(ReadOnlySpan<byte> chunk)
    {
        if (_chunk.Length < chunk.Length)
            _chunk = new byte[Math.Max(chunk.Length, Math.Min(MaxChunkBytes, 2 * _chunk.Length))];
        chunk.CopyTo(_chunk);
        (_length, _error) = (chunk.Length, null);
        if (_writer is null)
        {
            var writer = new Thread(WriteChunks) { IsBackground = true, Name = "output" };
            writer.UnsafeStart();
            _writer = writer;
        }
        _requested.Release();
    }

    private bool WaitUntilWritten()
    {
        try
        {
            _written.Wait(exiting);
            return true;
        }
        catch (OperationCanceledException)
        {
            var startedAt = Stopwatch.GetTimestamp();
            var isWritten = _written.Wait(_remaining > TimeSpan.Zero ? _remaining : TimeSpan.Zero, CancellationToken.None);
            _remaining -= Stopwatch.GetElapsedTime(startedAt);
            return isWritten;
        }
    }

    private void WriteChunks()
    {
        while (true)
        {
            _requested.Wait(CancellationToken.None);
            try
            {
                output.Write(_chunk, 0, _length);
                output.Flush();
            }
            catch (Exception error)
            {
                _error = error;
            }
            _written.Release();
        }
    }
}
