namespace Barnabas.WebConsole.Contracts;

/// <summary>The Korean translations of the record views and the schema pages, keyed by the English text.</summary>
internal static class KoreanRecords
{
    public static IReadOnlyDictionary<string, string> Translations { get; } =
        new Dictionary<string, string>
        {
            // The schema pages.
            ["Schemas"] = "스키마",
        };
}
