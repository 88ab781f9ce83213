using Barnabas.Testing.Tests.Proof.Operations;
using Barnabas.Testing.Tests.Proof.Power;
using Barnabas.Testing.Tests.Proof.Tiered;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>
/// Repeats the trials that interleave jobs. Like a replay, they run alone: the scheduler suspends a job that blocks, even if another test holds the lock, such
/// as that of a shared buffer pool.
/// </summary>
[Collection(Alone.Name)]
public sealed class ReplayTests
{
    public static TheoryData<int> TieringSeeds => [.. TestSeeds.SlowRange(4)];

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    [InlineData(6)]
    public void OperationsTrial_gives_the_same_result_for_the_same_seed(int seed) =>
        Assert.Equal(new OperationsTrial(seed).Run(), new OperationsTrial(seed).Run());

    [Fact]
    public void PowerTrial_gives_the_same_result_for_the_same_seed() =>
        Assert.Equal(new PowerTrial(TestSeeds.First).Run(), new PowerTrial(TestSeeds.First).Run());

    [Theory]
    [MemberData(nameof(TieringSeeds))]
    public void TieringTrial_gives_the_same_result_for_the_same_seed(int seed) => Assert.Equal(new TieringTrial(seed).Run(), new TieringTrial(seed).Run());
}
