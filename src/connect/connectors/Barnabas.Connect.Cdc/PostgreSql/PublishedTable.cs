namespace Barnabas.Connect.Cdc.PostgreSql;

/// <summary>The generated columns that PostgreSQL 18 requires a publication to include if they are in the replica identity.</summary>
internal enum GeneratedColumns
{
    None,
    Stored,

    /// <summary>At least one is virtual, and cannot be published.</summary>
    Virtual,
}

/// <summary>A table, and its relation to the connector's publication and user.</summary>
/// <param name="Name">The table.</param>
/// <param name="HasEvents">False for a partitioned table whose changes are reported for its partitions, and for the partitions in the opposite case.</param>
/// <param name="IsPublished">Whether the publication reports its changes.</param>
/// <param name="HasIdentity">Whether it has a replica identity. Otherwise PostgreSQL rejects its updates and deletes once it is published.</param>
/// <param name="IsReadable">Whether the user may select its rows.</param>
/// <param name="IsOwned">Whether the user may add it to a publication.</param>
/// <param name="IsLogged">False for an unlogged table, which cannot be published.</param>
internal sealed record PublishedTable(TableName Name, bool HasEvents, bool IsPublished, bool HasIdentity, bool IsReadable, bool IsOwned, bool IsLogged)
{
    public uint Oid { get; init; }

    public bool IsPartitioned { get; init; }

    /// <summary>The OID of a partition's parent, or 0.</summary>
    public uint Parent { get; init; }

    /// <summary>The transaction that attached a partition, or null.</summary>
    public string? Attachment { get; init; }

    /// <summary>The OID of the catalog row that puts the table or its schema into the publication, "all" for FOR ALL TABLES, or null.</summary>
    public string? Membership { get; init; }

    /// <summary>Whether the publication lists the table itself.</summary>
    public bool IsMember { get; init; }

    /// <summary>Whether the publication has a column list for it.</summary>
    public bool HasColumnList { get; init; }

    /// <summary>Whether its replica identity is its primary key.</summary>
    public bool HasKeyIdentity { get; init; }

    public uint FileNode { get; init; }

    /// <summary>The transaction that last changed its row in <c>pg_class</c>.</summary>
    public uint Writer { get; init; }

    /// <summary>Whether row-level security makes the user's queries fail.</summary>
    public bool HasRowSecurity { get; init; }

    public GeneratedColumns Generated { get; init; }

    public GeneratedColumns GeneratedInIdentity { get; init; }
}
