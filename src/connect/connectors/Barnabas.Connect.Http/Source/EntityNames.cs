using System.Globalization;
using Barnabas.Configuration;
using Barnabas.Configuration.Validation;

namespace Barnabas.Connect.Http.Source;

/// <summary>Parses the values for a URL template's placeholder: names and integer ranges, such as <c>1..5,9,main</c>.</summary>
internal static class EntityNames
{
    /// <summary>The maximum number of names after ranges are expanded.</summary>
    public const int MaxCount = 10_000;

    public static ConfigValidator Validator { get; } = new NamesValidator();

    /// <exception cref="FormatException">A range is invalid, a name is duplicated, or there are more than <see cref="MaxCount"/> names.</exception>
    public static IReadOnlyList<string> Expand(IReadOnlyList<string> parts)
    {
        var names = new List<string>();
        foreach (var part in parts)
        {
            var dots = part.IndexOf("..", StringComparison.Ordinal);
            if (dots < 0)
            {
                if (part.Length == 0)
                    throw new FormatException("an entity name is empty");
                names.Add(part);
                continue;
            }

            if (!Number(part[..dots], out var from) || !Number(part[(dots + 2)..], out var to) || to < from)
                throw new FormatException($"{part} is not a range of numbers such as 1..5");
            if (to - from >= MaxCount)
                throw TooMany();
            for (var number = from; number <= to; number++)
                names.Add(number.ToString(CultureInfo.InvariantCulture));
        }

        if (names.Count > MaxCount)
            throw TooMany();
        return names.Distinct().Count() == names.Count ? names : throw new FormatException("an entity name appears twice");
    }

    private static bool Number(string text, out long number) =>
        long.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out number) && number < long.MaxValue;

    private static FormatException TooMany() => new($"there are more than {MaxCount} names");

    private sealed class NamesValidator : ConfigValidator
    {
        public override void EnsureValid(string name, object? value)
        {
            try
            {
                _ = Expand((IReadOnlyList<string>?)value ?? []);
            }
            catch (FormatException error)
            {
                throw new ConfigException(name, value, error.Message);
            }
        }

        public override string Describe() => "names and ranges, such as 1..5,9";
    }
}
