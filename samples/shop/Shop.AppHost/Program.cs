using Microsoft.Extensions.Configuration;

var builder = DistributedApplication.CreateBuilder(args);
var settings = builder.Configuration;
var data = Directory.CreateDirectory(Path.GetFullPath(settings["Data"] ?? "../data", builder.AppHostDirectory)).FullName;

var kafka = settings.GetConnectionString("kafka") is null ? AddBroker() : builder.AddConnectionString("kafka");
AddService("orders", "../Shop.Orders", settings.GetValue("OrdersPort", 5100));
AddService("inventory", "../Shop.Inventory", settings.GetValue("InventoryPort", 5101));
builder.Build().Run();

IResourceBuilder<IResourceWithConnectionString> AddBroker() =>
    builder
        .AddBarnabas("kafka")
        // This checkout's broker. An application that references the NuGet package does not need this line.
        .WithCommand(settings["Barnabas"] ?? (OperatingSystem.IsWindows() ? "../../../bin/windows/barnabas.bat" : "../../../bin/barnabas"))
        .WithDataDirectory(Path.Combine(data, "kafka"))
        .WithTopic("orders", partitions: 4)
        .WithTopic("stock", partitions: 4)
        .WithTopic("confirmations")
        .WithTopic("orders-failed");

// Each service has its own database: a SQLite file, or a database on the server that ConnectionStrings:postgres names.
void AddService(string name, string project, int port)
{
    var database = settings.GetConnectionString("postgres") is { } server ? $"{server};Database=shop_{name}" : $"Data Source={Path.Combine(data, name)}.db";
    builder
        .AddDotnetProject(name, project)
        .WithHttpEndpoint(port)
        .WithHttpHealthCheck("/health")
        .WithEnvironment("ConnectionStrings__database", database)
        .WithReference(kafka)
        .WaitFor(kafka);
}
