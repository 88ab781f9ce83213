namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Seeded choices for the actors of an <see cref="OperationsTrial"/>.</summary>
internal static class RandomChoices
{
    internal static T Pick<T>(this Random random, params IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];

    internal static bool OneIn(this Random random, int count) => random.Next(count) == 0;

    internal static TimeSpan UpToSeconds(this Random random, double seconds) => TimeSpan.FromSeconds(seconds * random.NextDouble());

    internal static T[] Shuffled<T>(this Random random, IEnumerable<T> items)
    {
        var result = items.ToArray();
        random.Shuffle(result);
        return result;
    }
}
