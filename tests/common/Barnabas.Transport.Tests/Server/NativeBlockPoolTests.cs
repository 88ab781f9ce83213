using Barnabas.Transport.Server;

namespace Barnabas.Transport.Tests.Server;

/// <summary>Pooling of the memory for large requests.</summary>
public sealed class NativeBlockPoolTests
{
    private readonly NativeBlockPool _pool = new(mostBytes: 1000);

    [Fact]
    public void Rent_reuses_the_smallest_sufficient_block_with_the_requested_length()
    {
        Keep(300, 100, 200);
        var block = _pool.Rent(150);
        Assert.Equal((150, 200), (block.Memory.Length, block.Capacity));
        Assert.Equal(400, _pool.KeptBytes);
    }

    [Fact]
    public void Rent_grows_the_largest_block_if_none_is_large_enough()
    {
        var marked = _pool.Rent(300);
        marked.Memory.Span.Fill(7);
        _pool.Return(marked);
        Keep(100);
        var block = _pool.Rent(500);
        Assert.Equal((500, 500), (block.Memory.Length, block.Capacity));
        Assert.Equal(-1, block.Memory.Span[..300].IndexOfAnyExcept((byte)7));
        Assert.Equal(100, _pool.KeptBytes);
    }

    [Fact]
    public void A_block_that_exceeds_the_pool_limit_is_freed()
    {
        Keep(600, 400);
        var block = new NativeBlock(1);
        _pool.Return(block);
        Assert.Equal(1000, _pool.KeptBytes);
        Assert.Throws<ObjectDisposedException>(() => block.GetSpan().Length);
    }

    [Fact]
    public void A_pooled_block_counts_with_its_full_capacity()
    {
        Keep(800);
        _pool.Return(_pool.Rent(10));
        Assert.Equal(800, _pool.KeptBytes);
    }

    [Fact]
    public void Trim_frees_all_idle_blocks()
    {
        Keep(100, 200);
        var rented = _pool.Rent(50);
        _pool.Trim();
        Assert.Equal(0, _pool.KeptBytes);
        Assert.Equal(50, rented.Memory.Length);
        _pool.Return(rented);
        Assert.Equal(100, _pool.KeptBytes);
    }

    [Fact]
    public void A_large_block_keeps_its_content_across_repeated_resizes()
    {
        using var block = new NativeBlock(5_000_001);
        var filled = 0;
        foreach (var size in new[] { 9_000_000, 20_000_003, 40_000_000 })
        {
            block.Memory.Span[filled..].Fill((byte)(size / 1_000_000));
            filled = block.Memory.Length;
            block.Resize(size);
        }

        var bytes = block.Memory.Span;
        Assert.Equal(-1, bytes[..5_000_001].IndexOfAnyExcept((byte)9));
        Assert.Equal(-1, bytes[5_000_001..9_000_000].IndexOfAnyExcept((byte)20));
        Assert.Equal(-1, bytes[9_000_000..20_000_003].IndexOfAnyExcept((byte)40));
    }

    [Fact]
    public void A_failed_allocation_throws_and_leaves_the_block_unchanged()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "other operating systems overcommit memory");
        unsafe
        {
            var pages = NativePages.Allocate(4096);
            pages[0] = 7;
            Assert.Throws<OutOfMemoryException>(() =>
            {
                NativePages.Enlarge(pages, 4096, nuint.MaxValue / 2);
            });
            Assert.Equal(7, pages[0]);
            NativePages.Free(pages, 4096);
        }
    }

    private void Keep(params int[] sizes)
    {
        foreach (var size in sizes)
            _pool.Return(new NativeBlock(size));
    }
}
