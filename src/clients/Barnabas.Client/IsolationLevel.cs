namespace Barnabas.Client;

/// <summary><c>isolation.level</c>: controls which transactional records are visible.</summary>
public enum IsolationLevel
{
    /// <summary>Returns all records, including those of open and aborted transactions.</summary>
    ReadUncommitted = 0,

    /// <summary>Returns transactional records only if they are committed.</summary>
    ReadCommitted = 1,
}
