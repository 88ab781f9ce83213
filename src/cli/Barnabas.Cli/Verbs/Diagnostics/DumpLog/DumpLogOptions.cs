using Barnabas.Cli.Verbs.Diagnostics.DumpLog.Decoding;

namespace Barnabas.Cli.Verbs.Diagnostics.DumpLog;

/// <summary>Options for kafka-dump-log.</summary>
internal sealed record DumpLogOptions
{
    public required bool PrintsRecords { get; init; }

    public required bool PrintsContents { get; init; }

    public required bool SkipsRecordMetadata { get; init; }

    public required bool VerifiesIndexOnly { get; init; }

    public required bool ChecksIndexSanityOnly { get; init; }

    /// <summary>The maximum number of bytes to read from each log file.</summary>
    public required int MaxBytes { get; init; }

    /// <summary>The maximum batch size to read when verifying an index entry, in bytes.</summary>
    public required int MaxMessageSizeInBytes { get; init; }

    public required IRecordDecoder Decoder { get; init; }
}
