namespace Barnabas.Client.Consumer.Sharing;

/// <summary>The processing result of a record (KIP-932; <see cref="Renew"/> by KIP-1222).</summary>
public enum AcknowledgeType
{
    /// <summary>The record was processed.</summary>
    Accept = 1,

    /// <summary>The record was not processed and may be redelivered.</summary>
    Release = 2,

    /// <summary>The record cannot be processed and is not redelivered.</summary>
    Reject = 3,

    /// <summary>The record is still being processed. Its acquisition lock is renewed, and the next poll returns only the renewed records.</summary>
    Renew = 4,
}
