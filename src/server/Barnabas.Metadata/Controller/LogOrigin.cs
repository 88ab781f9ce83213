namespace Barnabas.Metadata.Controller;

/// <summary>How a replica's log relates to the log that its broker had before it started. Brokers send the numbers to the controller.</summary>
internal enum LogOrigin : byte
{
    /// <summary>The log has not replaced another one, or has caught up since. If it is empty, no other disk has records for it.</summary>
    Original = 0,

    /// <summary>
    /// An original log whose replica was in the ISR or ELR when its broker started, and nothing can have been committed without it since. It has all committed
    /// records, except any that a power failure has cost it. KIP-966 calls this a last known ELR member, but the metadata stores only the last leader.
    /// </summary>
    Eligible = 1,

    /// <summary>The log is empty and may have lost its records in place, as after a power failure. No other disk can bring them back.</summary>
    Wiped = 2,

    /// <summary>The log was created empty in place of a log that may have had records, and whose disk may return.</summary>
    Replacement = 3,
}
