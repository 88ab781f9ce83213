using System.Data;

namespace Barnabas.EntityFrameworkCore;

/// <summary>Options for an inbox.</summary>
public sealed record InboxOptions
{
    /// <summary>How long a handled record is recognized as a duplicate. The default equals Kafka's default topic retention.</summary>
    public TimeSpan Retention { get; init; } = TimeSpan.FromDays(7);

    /// <summary>The isolation level of the handler's transaction. Defaults to the database's.</summary>
    public IsolationLevel IsolationLevel { get; init; } = IsolationLevel.Unspecified;

    internal InboxOptions Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Retention, TimeSpan.FromSeconds(1));
        return this;
    }
}
