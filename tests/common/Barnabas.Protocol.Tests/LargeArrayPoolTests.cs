using Barnabas.Protocol.Buffers;

namespace Barnabas.Protocol.Tests;

public sealed class LargeArrayPoolTests
{
    private const int KiB = 1024;

    [Theory]
    [InlineData(2)]
    [InlineData(32)]
    public void The_number_of_idle_arrays_is_limited_by_the_available_memory(int processors)
    {
        const int ArraysPerSize = 4;
        var pool = new LargeArrayPool(ArraysPerSize * 64 * KiB * KiB, processors);
        var first = RentMany();

        Parallel.ForEach(first, array => pool.Return(array, clearArray: false));

        Assert.InRange(RentMany().Intersect(first).Count(array => array.Length == 128 * KiB), ArraysPerSize / 2, ArraysPerSize);

        byte[][] RentMany() => [.. Enumerable.Range(0, 20).Select(_ => pool.Rent(100 * KiB))];
    }

    [Theory]
    [InlineData(2)]
    [InlineData(32)]
    public void A_rented_array_is_large_enough_and_has_one_owner(int processors)
    {
        var pool = new LargeArrayPool(16L * KiB * KiB * KiB, processors);
        int[] sizes = [(64 * KiB) + 1, 128 * KiB, (128 * KiB) + 1, KiB * KiB, 4 * KiB * KiB];
        Parallel.For(0, 20_000, i =>
        {
            var size = i == 0 ? (4 * KiB * KiB) + 1 : sizes[i % sizes.Length];
            var array = pool.Rent(size);
            Assert.InRange(array.Length, size, 4 * size);
            Assert.Equal(0, Interlocked.Exchange(ref array[0], 1));
            Thread.SpinWait(10);
            Volatile.Write(ref array[0], 0);
            pool.Return(array, clearArray: false);
        });
    }
}
