namespace Barnabas.Storage.Tests;

public sealed class LargeArrayRecyclerTests
{
    [Fact]
    public void A_returned_array_is_reused_only_by_the_next_Rent_in_the_same_size_class()
    {
        var pool = new LargeArrayRecycler();
        var array = pool.Rent(5_000_000);
        pool.Return(array);

        Assert.Equal(16 << 20, pool.Rent(9_000_000).Length);
        Assert.Same(array, pool.Rent(8_000_000));
        Assert.NotSame(array, pool.Rent(8_000_000));
    }
}
