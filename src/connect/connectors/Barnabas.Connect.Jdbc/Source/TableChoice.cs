using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>The tables to read. A topic is named after its table without the schema, so at most one table of each name is read.</summary>
/// <param name="Tables">The tables to read.</param>
/// <param name="Ignored">The tables that are not read because another table of their name is.</param>
/// <param name="Ambiguous">The tables that are not read because no table of their name takes precedence.</param>
internal sealed record TableChoice(IReadOnlyList<TableId> Tables, IReadOnlyList<TableId> Ignored, IReadOnlyList<TableId> Ambiguous)
{
    /// <summary>
    /// Chooses one table for each name. If several schemas have a table of that name, prefers the schema that the URL lists first, and otherwise the table that
    /// is already being read.
    /// </summary>
    public static TableChoice Of(IReadOnlyList<TableId> matching, IReadOnlyList<string> schemas, IReadOnlyList<TableId> current)
    {
        List<TableId> tables = [],
            ignored = [],
            ambiguous = [];
        foreach (var group in matching.GroupBy(table => table.Name))
        {
            var chosen =
                group.Count() == 1
                    ? group.First()
                    : schemas.Select(schema => new TableId(schema, group.Key)).FirstOrDefault(group.Contains) ?? group.FirstOrDefault(current.Contains);
            if (chosen is not null)
                tables.Add(chosen);
            (chosen is null ? ambiguous : ignored).AddRange(group.Where(table => table != chosen));
        }

        return new(tables, ignored, ambiguous);
    }
}
