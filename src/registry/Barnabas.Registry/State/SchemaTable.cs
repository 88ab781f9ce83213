using System.Runtime.InteropServices;

namespace Barnabas.Registry.State;

/// <summary>All versions, indexed by subject, ID, content and reference. Thread-safe; the returned lists are copies.</summary>
internal sealed class SchemaTable
{
    // The approximate memory of a version's objects and index entries.
    private const int VersionOverheadBytes = 512;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, SortedList<int, SchemaVersion>> _subjects = [];
    private readonly Index<(string Context, int Id)> _byId = new();
    private readonly Index<(string Subject, int Version)> _byReference = new();

    // Built on first use, because indexing every schema would delay the start.
    private Index<SchemaContent>? _byContent;
    private Index<Guid>? _byGuid;
    private long _size;

    /// <summary>The approximate size in bytes.</summary>
    public long Size => Volatile.Read(ref _size);

    /// <summary>Adds, replaces or removes a version.</summary>
    public void Set(string subject, int number, SchemaVersion? version)
    {
        lock (_gate)
        {
            var versions = CollectionsMarshal.GetValueRefOrAddDefault(_subjects, subject, out _) ??= new(1);
            var owner = version is null ? null : FindById(version.Context, version.Id);
            if (versions.TryGetValue(number, out var replaced))
                UpdateIndexes(replaced, isAdded: false);
            if (version is not null)
                UpdateIndexes(versions[number] = version, isAdded: true);
            else
                versions.Remove(number);
            if (versions.Count == 0)
                _subjects.Remove(subject);

            // Another registry may have given an ID to two schemas. The first one keeps it, unless it was deleted before the ID was reused.
            if (version is not null && owner is not null && (ReferenceEquals(owner, replaced) || IsOnlyLiveUse(version)))
                _byId.MoveLastToFront((version.Context, version.Id));
        }
    }

    /// <summary>Lists, in order, the subjects that have a matching version.</summary>
    public List<string> Subjects(string prefix, bool includeDeleted)
    {
        List<string> names;
        lock (_gate)
            names =
            [
                .. _subjects.Where(pair => SubjectNames.HasPrefix(pair.Key, prefix) && Latest(pair.Value, includeDeleted) is not null).Select(pair => pair.Key),
            ];
        names.Sort(StringComparer.Ordinal);
        return names;
    }

    /// <summary>Lists the subjects to which a scope's mode applies.</summary>
    public List<string> SubjectsInScope(string scope, bool includeDeleted) =>
        SubjectNames.Split(scope).Name.Length == 0 ? Subjects(scope, includeDeleted)
        : Latest(scope, includeDeleted) is null ? []
        : [scope];

    /// <summary>Lists a subject's versions in ascending order.</summary>
    public List<SchemaVersion> Versions(string subject, bool includeDeleted)
    {
        lock (_gate)
            return _subjects.TryGetValue(subject, out var versions) ? [.. versions.Values.Where(version => includeDeleted || !version.IsDeleted)] : [];
    }

    public SchemaVersion? Latest(string subject, bool includeDeleted)
    {
        lock (_gate)
            return _subjects.TryGetValue(subject, out var versions) ? Latest(versions, includeDeleted) : null;
    }

    /// <summary>Finds a version by number. The number -1 selects the latest one.</summary>
    public SchemaVersion? Find(string subject, int number, bool includeDeleted)
    {
        if (number == -1)
            return Latest(subject, includeDeleted);
        lock (_gate)
            return _subjects.GetValueOrDefault(subject)?.GetValueOrDefault(number) is { } version && (includeDeleted || !version.IsDeleted) ? version : null;
    }

    /// <summary>Like <see cref="Find"/>, but throws the API's error for a missing subject or version.</summary>
    public SchemaVersion Require(string subject, int number, bool includeDeleted) =>
        Find(subject, number, includeDeleted)
        ?? throw (Latest(subject, includeDeleted) is null ? RegistryException.SubjectNotFound(subject) : RegistryException.VersionNotFound(number));

    public SchemaVersion? FindById(string context, int id)
    {
        lock (_gate)
            return _byId[(context, id)].FirstOrDefault();
    }

    public List<SchemaVersion> WithId(string context, int id)
    {
        lock (_gate)
            return [.. _byId[(context, id)]];
    }

    public SchemaVersion? FindByContent(string context, SchemaContent content)
    {
        lock (_gate)
            return (_byContent ??= BuildIndex(version => version.Content))[content].FirstOrDefault(version => version.Context == context);
    }

    public List<SchemaVersion> WithGuid(Guid guid)
    {
        lock (_gate)
            return [.. (_byGuid ??= BuildIndex(version => version.Guid))[guid]];
    }

    /// <summary>Lists the versions that import the given one.</summary>
    public List<SchemaVersion> Referrers(SchemaVersion target, bool includeDeleted)
    {
        lock (_gate)
            return [.. _byReference[(target.Subject, target.Version)].Where(version => includeDeleted || !version.IsDeleted)];
    }

    private static SchemaVersion? Latest(SortedList<int, SchemaVersion> versions, bool includeDeleted) =>
        versions.Values.LastOrDefault(version => includeDeleted || !version.IsDeleted);

    private bool IsOnlyLiveUse(SchemaVersion version) => ReferenceEquals(version, _byId[(version.Context, version.Id)].FirstOrDefault(use => !use.IsDeleted));

    private Index<TKey> BuildIndex<TKey>(Func<SchemaVersion, TKey> keyOf)
        where TKey : notnull
    {
        var index = new Index<TKey>();
        foreach (var version in _subjects.Values.SelectMany(versions => versions.Values))
            index.Update(keyOf(version), version, isAdded: true);
        return index;
    }

    private void UpdateIndexes(SchemaVersion version, bool isAdded)
    {
        var context = version.Context;
        _size += (isAdded ? 1 : -1) * (VersionOverheadBytes + version.Subject.Length + version.Content.Size);
        _byId.Update((context, version.Id), version, isAdded);
        _byContent?.Update(version.Content, version, isAdded);
        _byGuid?.Update(version.Guid, version, isAdded);
        foreach (var reference in version.Content.References)
            _byReference.Update((SubjectNames.Qualify(context, reference.Subject), reference.Version), version, isAdded);
    }

    private sealed class Index<TKey>
        where TKey : notnull
    {
        private readonly Dictionary<TKey, List<SchemaVersion>> _entries = [];

        public IEnumerable<SchemaVersion> this[TKey key] => _entries.GetValueOrDefault(key) ?? [];

        public void MoveLastToFront(TKey key)
        {
            var versions = _entries[key];
            versions.Insert(0, versions[^1]);
            versions.RemoveAt(versions.Count - 1);
        }

        public void Update(TKey key, SchemaVersion version, bool isAdded)
        {
            var versions = CollectionsMarshal.GetValueRefOrAddDefault(_entries, key, out _) ??= new(1);
            if (isAdded)
                versions.Add(version);
            else
                versions.RemoveAll(other => ReferenceEquals(other, version));
            if (versions.Count == 0)
                _entries.Remove(key);
        }
    }
}
