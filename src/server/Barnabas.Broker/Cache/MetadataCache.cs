using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Broker.Cache;

/// <summary>
/// The newest metadata image this broker has applied. Written by the metadata publisher, read by every request:
/// a handler takes <see cref="Image"/> once and sees one consistent state.
/// </summary>
public sealed class MetadataCache
{
    private readonly Lock _lock = new();
    private volatile MetadataImage _image = MetadataImage.Empty;
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The current image.</summary>
    public MetadataImage Image => _image;

    /// <summary>Publishes a new image.</summary>
    public void Publish(MetadataImage image)
    {
        TaskCompletionSource published;
        lock (_lock)
        {
            _image = image;
            published = _next;
            _next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        published.SetResult();
    }

    /// <summary>Waits for an image that satisfies a condition.</summary>
    /// <returns>False on timeout.</returns>
    public async Task<bool> WaitAsync(Func<MetadataImage, bool> condition, TimeSpan maxWait, TimeProvider time)
    {
        using var timeout = new CancellationTokenSource(maxWait, time);
        while (true)
        {
            Task next;
            lock (_lock)
                next = _next.Task;
            if (condition(_image))
                return true;
            try
            {
                await next.Joined().WaitAsync(timeout.Token);
            }
            catch (OperationCanceledException)
            {
                return false;
            }
        }
    }

    /// <summary>Returns the name of a topic specified by id or name, or null if the id is unknown.</summary>
    public static string? ResolveName(MetadataImage image, string name, Uuid id) => id == Uuid.Zero ? name : image.Topics.Find(id)?.Name;
}
