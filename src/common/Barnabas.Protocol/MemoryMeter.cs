namespace Barnabas.Protocol;

/// <summary>Counts the memory that is built from one request, before it is allocated. Not thread-safe.</summary>
/// <param name="allowedBytes">The amount that needs no call to <see cref="TryExtend"/>.</param>
internal abstract class MemoryMeter(long allowedBytes)
{
    /// <summary>The bytes counted so far, including an amount that was rejected.</summary>
    public long UsedBytes { get; protected set; }

    protected long AllowedBytes { get; set; } = allowedBytes;

    public bool TryAdd(long bytes) => (UsedBytes += bytes) <= AllowedBytes || TryExtend();

    /// <exception cref="MemoryLimitException">The memory is not available.</exception>
    public void Add(long bytes)
    {
        if (!TryAdd(bytes))
            throw new MemoryLimitException();
    }

    /// <summary>Raises <see cref="AllowedBytes"/> to at least <see cref="UsedBytes"/>, if that much memory is available.</summary>
    protected abstract bool TryExtend();
}

/// <summary>Reading or writing a message was abandoned, because its <see cref="MemoryMeter"/> rejected the memory.</summary>
internal sealed class MemoryLimitException() : Exception("The message needs more memory than is available.");
