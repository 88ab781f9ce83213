using System.Data.Common;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// Implemented by source dialects that must convert offset values to the column's type. Offsets are stored as text, and some databases do not convert that text
/// when they compare it with a column.
/// </summary>
internal interface ITypedOperands
{
    /// <summary>Whether a column of this type can be a timestamp column.</summary>
    bool IsTimeType(string typeName);

    /// <summary>Adds a time or key of an offset to a command, and returns its placeholder.</summary>
    /// <param name="command">The command.</param>
    /// <param name="value">The value's text.</param>
    /// <param name="typeName">The column's type; empty for timestamp columns of different types.</param>
    string AddOperand(DbCommand command, string value, string typeName);

    /// <summary>Returns the time to store in an offset so that all rows written at <paramref name="now"/> or later are read.</summary>
    string StartOf(DateTime now, string typeName);
}
