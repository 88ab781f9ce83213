namespace Barnabas.Client.Consumer.Sharing;

/// <summary><c>share.acknowledgement.mode</c>.</summary>
public enum ShareAcknowledgementMode
{
    /// <summary>A poll or commit accepts all records from the previous poll.</summary>
    Implicit,

    /// <summary>Each record is acknowledged by the caller before the next poll.</summary>
    Explicit,
}
