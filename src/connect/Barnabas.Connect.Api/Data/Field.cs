namespace Barnabas.Connect.Data;

/// <summary>A field of a struct's schema.</summary>
/// <param name="Name">The field name, unique within the struct.</param>
/// <param name="Index">The zero-based position.</param>
/// <param name="Schema">The schema of the field's value.</param>
public sealed record Field(string Name, int Index, Schema Schema);
