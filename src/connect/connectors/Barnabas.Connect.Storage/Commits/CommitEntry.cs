using System.Text.Json;
using System.Text.Json.Serialization;
using Barnabas.Connect.Storage.Partitioning;
using Barnabas.Connect.Storage.Settings;
using Barnabas.ObjectStores;

namespace Barnabas.Connect.Storage.Commits;

/// <summary>A complete file that is not yet visible to readers.</summary>
/// <param name="Name">Its name in the partition's staging directory.</param>
/// <param name="Stem">Its final path, without the copy number and the extension.</param>
/// <param name="Generation">The generation of its records.</param>
/// <param name="FirstOffset">The offset of its first record.</param>
/// <param name="Extension">The end of its final path.</param>
/// <param name="Copy">The number of paths that were taken by other files.</param>
internal sealed record StagedFile(string Name, string Stem, int Generation, long FirstOffset, string Extension = "", int Copy = 0)
{
    /// <summary>The only path to which the file may be moved.</summary>
    [JsonIgnore]
    public string Target => Copy == 0 ? Stem + Extension : $"{Stem}_{Copy}{Extension}";

    /// <summary>In an object store, the upload to <see cref="Target"/> that replaces the file in the staging directory; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StagedUpload? Upload { get; init; }

    public StagedFile WithNextName() => this with { Copy = Copy + 1 };
}

/// <summary>An upload that is not yet visible.</summary>
/// <param name="Pending">The upload; null if the target already had the content.</param>
/// <param name="Size">The size of the content.</param>
/// <param name="Digest">The SHA-256 hash of the content.</param>
/// <param name="ReplacedVersion">The version of an object at the target whose content is a prefix of this one; null if there is none.</param>
internal sealed record StagedUpload(PendingUpload? Pending, long Size, string Digest, string? ReplacedVersion);

/// <summary>An entry of a <see cref="CommitLog"/>, stored as JSON.</summary>
/// <param name="Id">Makes the entry unique, so that its writer recognizes it after a lost response.</param>
/// <param name="Progress">The progress, including the files of this entry.</param>
/// <param name="Files">The files to publish.</param>
internal sealed record CommitEntry(string Id, Progress Progress, IReadOnlyList<StagedFile> Files)
{
    /// <summary>Returns null if the content is damaged, or would move a file from outside the staging directory or to outside <c>topics.dir</c>.</summary>
    public static CommitEntry? Parse(byte[] content, FileLayout layout)
    {
        try
        {
            var entry = JsonSerializer.Deserialize(content, CommitJson.Default.CommitEntry);
            if (entry?.Progress.LastFile is { } lastFile && !layout.IsDataPath(lastFile))
                return null;
            return entry is not null && entry.Files.All(file => IsPlainName(file.Name) && layout.IsDataPath(file.Target)) ? entry : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns a follow-up entry that gives other names to the files whose target paths are already taken.</summary>
    public CommitEntry WithNewNames(IReadOnlyList<StagedFile> taken, IReadOnlyList<StagedFile> renamed) =>
        new(
            StorePaths.UniqueName(),
            Progress with
            {
                LastFile = taken.Zip(renamed).FirstOrDefault(pair => pair.First.Target == Progress.LastFile).Second?.Target ?? Progress.LastFile,
            },
            renamed
        );

    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, CommitJson.Default.CommitEntry);

    private static bool IsPlainName(string name) => !name.Contains('/') && PathSegments.IsSafe(name);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(CommitEntry))]
internal sealed partial class CommitJson : JsonSerializerContext;
