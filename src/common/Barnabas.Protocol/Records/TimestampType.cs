namespace Barnabas.Protocol.Records;

/// <summary>The source of a batch's timestamps.</summary>
public enum TimestampType : sbyte
{
    /// <summary>No timestamps (legacy formats only).</summary>
    NoTimestampType = -1,

    /// <summary>The producer sets a timestamp for each record.</summary>
    CreateTime = 0,

    /// <summary>The broker sets the timestamp on append. All records share the batch's maximum timestamp.</summary>
    LogAppendTime = 1,
}
