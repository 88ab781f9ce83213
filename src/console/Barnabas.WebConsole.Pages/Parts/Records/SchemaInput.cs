using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Pages.Parts.Records;

/// <summary>The fields of a <see cref="SchemaChoice"/>, as the user typed them.</summary>
public sealed record SchemaInput(string Subject, string? Version, string? Message)
{
    /// <exception cref="FormatException">The version is invalid.</exception>
    public SchemaChoice Parse() => new(Subject, Version?.Trim() == "latest" ? null : Localizer.Parser.ParseOptionalInteger("Version", Version, 1), Message);
}
