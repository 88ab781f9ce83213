using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Tests.Replay;

/// <summary>Helpers of the replay property tests.</summary>
internal static class ReplayCheck
{
    public static void ForEachSeed(int count, Action<int> check)
    {
        foreach (var seed in TestSeeds.Range(count))
        {
            try
            {
                check(seed);
            }
            catch (Exception e)
            {
                Assert.Fail($"Seed {seed}: {e}");
            }
        }
    }

    public static void AssertSameLines(string context, IReadOnlyList<string> expected, IReadOnlyList<string> actual)
    {
        for (var i = 0; i < Math.Max(expected.Count, actual.Count); i++)
        {
            if (expected.ElementAtOrDefault(i) != actual.ElementAtOrDefault(i))
                Assert.Fail($"{context}, line {i}:\nexpected {expected.ElementAtOrDefault(i)}\nactual   {actual.ElementAtOrDefault(i)}");
        }
    }

    /// <summary>Returns the result of a request, or its error code.</summary>
    public static string Outcome(Func<string> request)
    {
        try
        {
            return request();
        }
        catch (KafkaException e)
        {
            return e.ErrorCode.ToString();
        }
    }

    public static string Format(IMessage message, short version)
    {
        using var writer = new MessageWriter();
        message.Write(writer, version);
        return $"{message.GetType().Name} {Convert.ToHexString(writer.ToArray())}";
    }

    public static string Format(CoordinatorRecord record) => Format(record.Value!, record.ValueVersion);

    public static T Pick<T>(this Random random, params IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
}
