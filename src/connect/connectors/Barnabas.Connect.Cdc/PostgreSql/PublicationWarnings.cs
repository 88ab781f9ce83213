namespace Barnabas.Connect.Cdc.PostgreSql;

/// <summary>The settings of a publication.</summary>
/// <param name="HasUpdates">Whether it publishes updates or deletes.</param>
/// <param name="UsesRoots">Whether the changes of partitions have the name of their table.</param>
/// <param name="IsOwned">Whether the user may alter it.</param>
/// <param name="HasGenerated">Whether it publishes stored generated columns.</param>
/// <param name="HasTruncations">Whether it publishes truncations.</param>
internal sealed record PublicationState(bool HasUpdates, bool UsesRoots, bool IsOwned, bool HasGenerated, bool HasTruncations)
{
    public bool HasAllTables { get; init; }

    /// <summary>Whether a connector has created it for the captured tables.</summary>
    public bool IsMarked { get; init; }

    /// <summary>Whether it omits generated columns. PostgreSQL rejects the updates and deletes of a table whose replica identity has one of those.</summary>
    public bool Omits(GeneratedColumns columns) => columns == GeneratedColumns.Virtual || (columns == GeneratedColumns.Stored && !HasGenerated);
}

/// <summary>Shows the tables that a publication omits or harms in the status. Does no I/O. Thread-safe.</summary>
internal sealed class PublicationWarnings(CdcConfig config, CaptureStatus status, string name)
{
    public void Update(PublicationState publication, List<PublishedTable> tables)
    {
        var tree = new PartitionTree(tables);
        Warn(
            "identity",
            table => IsUpdatable(table) && !table.HasIdentity,
            (list, found) =>
                $"The publication {name} makes UPDATE and DELETE fail on these tables, because they have no primary key or replica identity: {list}. "
                + $"For each, run ALTER TABLE name REPLICA IDENTITY FULL, or use a publication without it.{AdviseOnGenerated(publication, found)}"
        );
        Warn(
            "generated",
            table => IsUpdatable(table) && publication.Omits(table.GeneratedInIdentity),
            (list, found) =>
                $"The publication {name} makes UPDATE and DELETE fail on these tables, because their replica identity has generated columns that it omits: "
                + $"{list}.{AdviseOnGenerated(publication, found)}"
        );
        Warn(
            "unpublished",
            table => table is { HasEvents: true, IsPublished: false } && config.IsRead(table.Name),
            (list, found) =>
                $"The publication {name} lacks captured tables, so they have no events.{AdviseOnGenerated(publication, found)} Give each a primary key "
                + $"or REPLICA IDENTITY FULL, unless it is only inserted into, and run: ALTER PUBLICATION {name} ADD TABLE {list};"
        );
        Warn(
            "partitions",
            table => !table.HasEvents && config.IsCaptured(table.Name) && !tree.AncestorsOf(table).Concat(tree.DescendantsOf(table)).Any(HasCapturedEvents),
            (list, _) =>
                $"These tables get no events, because the publication {name} uses the names of their partitions or parents: {list}. "
                + $"Capture those names, or run: ALTER PUBLICATION {name} SET (publish_via_partition_root = {(publication.UsesRoots ? "false" : "true")});"
        );

        // The server checks the replica identity of each partition, and not that of their table.
        bool IsUpdatable(PublishedTable table) => publication.HasUpdates && !table.IsPartitioned && table.IsLogged && tree.IsPublished(table);

        bool HasCapturedEvents(PublishedTable table) => table.HasEvents && config.IsCaptured(table.Name);

        void Warn(string key, Predicate<PublishedTable> isAffected, Func<string, List<PublishedTable>, string> describe) =>
            status.SetWarning(
                key,
                tables.FindAll(isAffected) is { Count: > 0 } found ? describe(PostgreSqlChecks.List(found.Select(table => table.Name)), found) : null
            );
    }

    // A table without an identity is advised to use a full one, which has all its generated columns.
    private string AdviseOnGenerated(PublicationState publication, List<PublishedTable> tables)
    {
        var generated = tables.ToLookup(table => table.HasIdentity ? table.GeneratedInIdentity : table.Generated, table => table.Name);
        var stored =
            generated[GeneratedColumns.Stored].Any() && !publication.HasGenerated
                ? $" To publish stored generated columns, run: {Publication.PublishGenerated(name)}"
                : "";
        return generated[GeneratedColumns.Virtual].Any()
            ? $"{stored} Virtual generated columns cannot be published, so these tables need a primary key and REPLICA IDENTITY DEFAULT: "
                + $"{PostgreSqlChecks.List(generated[GeneratedColumns.Virtual])}."
            : stored;
    }
}
