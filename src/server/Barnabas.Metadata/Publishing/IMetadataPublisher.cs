using Barnabas.Metadata.Image;

namespace Barnabas.Metadata.Publishing;

/// <summary>
/// Receives committed metadata changes. Called serially on the metadata loader's thread, so implementations must return quickly. An exception is logged and the
/// publisher remains installed.
/// </summary>
public interface IMetadataPublisher
{
    /// <summary>Called when the metadata changes. The first call delivers the complete state.</summary>
    /// <param name="delta">The changes.</param>
    /// <param name="image">The state after the change.</param>
    void OnMetadataUpdate(MetadataDelta delta, MetadataImage image);
}
