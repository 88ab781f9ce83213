using Barnabas.Protocol;

namespace Barnabas.Metadata.Image;

/// <summary>A metadata record and the version it is written in.</summary>
/// <param name="Record">The record.</param>
/// <param name="Version">The schema version.</param>
public readonly record struct VersionedRecord(IMetadataRecord Record, short Version);

/// <summary>Passes the records that make up an image to a callback, one at a time.</summary>
internal sealed class ImageWriter(short metadataVersion, Action<VersionedRecord> write)
{
    internal short MetadataVersion { get; } = metadataVersion;

    internal void Write(IMetadataRecord record, short version = 0) => write(new VersionedRecord(record, version));
}
