namespace Barnabas.Registry.State;

/// <summary>A record of the schemas topic. In each kind, a null value is a tombstone.</summary>
internal closed record RegistryRecord;

internal sealed record SchemaRecord(string Subject, int Version, SchemaVersion? Value) : RegistryRecord
{
    public static SchemaRecord Put(SchemaVersion version) => new(version.Subject, version.Version, version);

    public static SchemaRecord Remove(SchemaVersion version) => new(version.Subject, version.Version, null);
}

/// <summary>The configuration of a scope: a subject, a context (<c>:.name:</c>), or the whole registry (empty).</summary>
internal sealed record ConfigRecord(string Scope, SubjectConfig? Value) : RegistryRecord;

internal sealed record ModeRecord(string Scope, string? Value) : RegistryRecord;

/// <summary>Soft-deletes a subject's versions up to the given one.</summary>
internal sealed record DeleteSubjectRecord(string Subject, int? Version) : RegistryRecord;

/// <summary>Removes the soft-deleted versions of a scope. Only other registries write it.</summary>
internal sealed record ClearSubjectRecord(string Scope) : RegistryRecord;

internal sealed record ContextRecord(string Context, bool Exists) : RegistryRecord;

/// <summary>The highest ID that a context has used. It outlives hard deletes and compaction.</summary>
internal sealed record ReservedIdRecord(string Context, int Id) : RegistryRecord
{
    /// <summary>The context of a reservation that applies to all contexts.</summary>
    public const string EveryContext = "*";
}

internal sealed record NoopRecord : RegistryRecord;

/// <summary>A version of a subject.</summary>
internal sealed record SchemaVersion(string Subject, int Version, int Id, SchemaContent Content)
{
    public bool IsDeleted { get; init; }

    /// <summary>The GUID that another registry stored with the version.</summary>
    public Guid? StoredGuid { get; init; }

    public string Context => SubjectNames.ContextOf(Subject);

    public Guid Guid => StoredGuid ?? Content.ComputeGuid();

    /// <summary>The GUIDs that resolve to this version: <see cref="Guid"/>, and those that a registry may have issued for it before.</summary>
    public IEnumerable<Guid> AllGuids => Content.ComputeGuids().Prepend(Guid).Distinct();
}

/// <summary>The decision on a write request. The result is valid once the records are committed.</summary>
internal sealed record Change<T>(T Result, IReadOnlyList<RegistryRecord> Records)
{
    /// <summary>A record that must be committed before the others are sent.</summary>
    public ReservedIdRecord? Reservation { get; init; }
}
