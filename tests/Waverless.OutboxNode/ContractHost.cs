using Microsoft.EntityFrameworkCore;
using Waverless.Testing.Contracts;

namespace Waverless.OutboxNode;

/// <summary>The host program of <see cref="DatabaseStorageContract"/>.</summary>
internal static class ContractHost
{
    public static async Task RunAsync(HostApplicationBuilder builder)
    {
        var provider = builder.Configuration["provider"]!;
        var connection = builder.Configuration["connection"]!;
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Logging.AddFilter("Microsoft.EntityFrameworkCore", LogLevel.None);
        builder.Logging.AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.TimestampFormat = "HH:mm:ss.fff ";
        });
        builder.Services.AddWaverlessDbContext<ShopDb>(options =>
            ShopDb.Connect(options, provider, connection)
        );
        await (
            provider == "postgres" ? RunOracleAsync(builder, connection) : RunStorageAsync(builder)
        );
    }

    private static async Task RunStorageAsync(HostApplicationBuilder builder)
    {
        builder.Services.AddScoped<IDatabaseContractRows, NoteRows>();
        builder.Services.AddWaverless(waverless =>
        {
            waverless.UseDbContextStorage<ShopDb>();
            DatabaseStorageContract.AddApp(waverless.AddFunction, waverless.AddWorkflow);
        });
        using var host = builder.Build();
        await host.StartAsync();
        await DatabaseStorageContract.ServeAsync(host.Services);
    }

    private static async Task RunOracleAsync(HostApplicationBuilder builder, string connection)
    {
        builder.Services.AddScoped<IDatabaseContractRows, NoteRows>();
        builder.Services.AddWaverless(waverless =>
        {
            waverless.UsePostgres(connection);
            DatabaseStorageContract.AddApp(waverless.AddFunction, waverless.AddWorkflow);
        });
        using var host = builder.Build();
        await host.StartAsync();
        await DatabaseStorageContract.ServeAsync(host.Services);
    }

    private sealed class NoteRows(ShopDb db) : IDatabaseContractRows
    {
        public async Task AddAsync(string text)
        {
            db.Add(new Note(text));
            await db.SaveChangesAsync();
        }

        public Task<string[]> ReadAsync() => db.Notes.Select(note => note.Text).ToArrayAsync();

        public async Task RunInTransactionAsync(Func<Task> work)
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await work();
            await transaction.CommitAsync();
        }
    }
}
