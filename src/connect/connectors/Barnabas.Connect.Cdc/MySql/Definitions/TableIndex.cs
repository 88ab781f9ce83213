using System.Collections.Immutable;

namespace Barnabas.Connect.Cdc.MySql.Definitions;

/// <summary>An immutable map from table names, in which all tables of a database can be replaced at once.</summary>
internal sealed class TableIndex<T>
    where T : class
{
    private readonly ImmutableDictionary<string, (ImmutableDictionary<string, T> Tables, T? Others)> _databases;

    /// <param name="names">Compares the names of databases and tables as the server does.</param>
    public TableIndex(IEqualityComparer<string> names)
        : this(ImmutableDictionary.Create<string, (ImmutableDictionary<string, T>, T?)>(names)) { }

    private TableIndex(ImmutableDictionary<string, (ImmutableDictionary<string, T>, T?)> databases) => _databases = databases;

    public IEnumerable<(TableName Name, T Value)> Entries =>
        _databases.SelectMany(database => database.Value.Tables.Select(table => (new TableName(database.Key, table.Key), table.Value)));

    public T? this[TableName name] =>
        _databases.TryGetValue(name.Namespace, out var database) ? database.Tables.GetValueOrDefault(name.Name) ?? database.Others : null;

    /// <summary>Sets or, with null, removes a value. Returns this instance if it has an equal value.</summary>
    public TableIndex<T> With(TableName name, T? value)
    {
        if (Equals(this[name], value))
            return this;
        var (tables, others) = _databases.GetValueOrDefault(name.Namespace, (NoTables, null));
        return With(name.Namespace, value is null ? tables.Remove(name.Name) : tables.SetItem(name.Name, value), others);
    }

    /// <summary>Sets or removes the value of every name in a database.</summary>
    public TableIndex<T> WithDatabase(string database, T? value) => value is null && !_databases.ContainsKey(database) ? this : With(database, NoTables, value);

    private ImmutableDictionary<string, T> NoTables => ImmutableDictionary.Create<string, T>(_databases.KeyComparer);

    private TableIndex<T> With(string database, ImmutableDictionary<string, T> tables, T? others) =>
        new(tables.IsEmpty && others is null ? _databases.Remove(database) : _databases.SetItem(database, (tables, others)));
}
