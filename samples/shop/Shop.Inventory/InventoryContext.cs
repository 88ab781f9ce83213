using Microsoft.EntityFrameworkCore;

namespace Shop.Inventory;

public sealed class InventoryContext(DbContextOptions<InventoryContext> options) : DbContext(options)
{
    public DbSet<Product> Products => Set<Product>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddOutbox().AddInbox();
}

public sealed class Product
{
    public required string Id { get; init; }

    public int Stock { get; init; }
}
