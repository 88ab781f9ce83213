using Barnabas.Metadata.Image;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// Tracks the image after each uncommitted batch, so that the controller can revert to the committed state if it loses leadership. Accessed only on the
/// controller thread.
/// </summary>
internal sealed class UncommittedImages
{
    private readonly Queue<(long Offset, MetadataImage Image)> _written = new();
    private MetadataImage _committed = MetadataImage.Empty;

    /// <summary>Records the image after an appended batch that ends at the given offset.</summary>
    internal void Written(long offset, MetadataImage image) => _written.Enqueue((offset, image));

    /// <summary>Marks all batches up to the given offset as committed.</summary>
    internal void CommittedUpTo(long offset)
    {
        while (_written.TryPeek(out var next) && next.Offset <= offset)
            _committed = _written.Dequeue().Image;
    }

    /// <summary>Records the image after replaying a committed batch from another controller.</summary>
    internal void SetCommitted(MetadataImage image) => _committed = image;

    /// <summary>Discards the uncommitted images.</summary>
    /// <returns>The last committed image, or null if there was nothing to revert.</returns>
    internal MetadataImage? Revert()
    {
        if (_written.Count == 0)
            return null;
        _written.Clear();
        return _committed;
    }
}
