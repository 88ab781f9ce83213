namespace Barnabas.WebConsole.Contracts;

/// <summary>The reasons why records of a group, a topic or a connector may not arrive, in the user's language.</summary>
/// <param name="Unread">What could not be read. It qualifies all other rows.</param>
/// <param name="Faults">The causes that need action.</param>
/// <param name="Notes">The states that explain missing records, but are normal for some applications.</param>
/// <param name="Gaps">The other questions that the evidence leaves open.</param>
/// <param name="IsObserved">Whether progress was observed. If not, stuck and slow consumers are not found yet.</param>
/// <param name="At">The time of the diagnosis.</param>
public sealed record DiagnosisReport(
    IReadOnlyList<DiagnosisRow> Unread,
    IReadOnlyList<DiagnosisRow> Faults,
    IReadOnlyList<DiagnosisRow> Notes,
    IReadOnlyList<DiagnosisRow> Gaps,
    bool IsObserved,
    DateTimeOffset At
);

/// <summary>One cause.</summary>
/// <param name="Code">Its identifier, as in <c>barnabas explain --json</c>.</param>
/// <param name="Problem">The cause with its evidence.</param>
/// <param name="Remedy">The advice.</param>
public sealed record DiagnosisRow(string Code, string Problem, string Remedy)
{
    /// <summary>The steps that the advice refers to.</summary>
    public IReadOnlyList<string> Steps { get; init; } = [];

    /// <summary>The button that carries out the advice.</summary>
    public RemedyAction Action { get; init; }

    /// <summary>The group of <see cref="RemedyAction.ResetGroup"/>.</summary>
    public string? Group { get; init; }
}

/// <summary>The buttons of a diagnosis.</summary>
public enum RemedyAction
{
    /// <summary>The advice has no button.</summary>
    None,

    /// <summary>Restart the connector's failed instance and tasks.</summary>
    RestartFailed,

    /// <summary>Resume the connector.</summary>
    Resume,

    /// <summary>Clear the connector's count of lost records.</summary>
    ClearLost,

    /// <summary>Preview a reset of a group's offsets.</summary>
    ResetGroup,

    /// <summary>Open the list of ACLs.</summary>
    OpenAcls,
}
