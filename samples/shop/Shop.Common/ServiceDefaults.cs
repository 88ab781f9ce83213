using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Shop;

/// <summary>The setup that both services share.</summary>
public static class ServiceDefaults
{
    /// <summary>Uses SQLite if the connection string "database" names a file, and otherwise PostgreSQL.</summary>
    public static void AddDatabase<TContext>(this WebApplicationBuilder builder)
        where TContext : DbContext
    {
        var connection = builder.Configuration.GetConnectionString("database") ?? throw new InvalidOperationException("Set ConnectionStrings:database.");
        var isSqlite = connection.StartsWith("Data Source=", StringComparison.OrdinalIgnoreCase);
        builder.Services.AddDbContext<TContext>(options => _ = isSqlite ? options.UseSqlite(connection) : options.UseNpgsql(connection));
    }

    /// <summary>Creates the tables, including those of the outbox and the inbox. A real service would use migrations.</summary>
    public static async Task CreateDatabaseAsync<TContext>(this WebApplication app)
        where TContext : DbContext
    {
        await using var scope = app.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<TContext>().Database.EnsureCreatedAsync();
    }
}
