using Waverless.Apps;
using Waverless.AspNetCore;
using Waverless.CrashNode;
using Waverless.Diagnostics;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Shared;
using Waverless.Workflows;

// A node for crash tests. --failpoints prints the names of all failpoints, one per line. Otherwise,
// --data is the data folder and --backups the folder for backups.
if (args.Contains("--failpoints"))
{
    foreach (var name in Enum.GetNames<Failpoint>())
    {
        Console.WriteLine(name);
    }

    return;
}

var restore = Array.IndexOf(args, "--restore");
if (restore >= 0)
{
    // --restore BACKUP --data FOLDER: replaces the data by a backup and exits.
    await WaverlessBackup.RestoreAsync(args[restore + 1], args[Array.IndexOf(args, "--data") + 1]);
    return;
}

var builder = WebApplication.CreateSlimBuilder(args);
builder.SetEnvironment("Development");
builder.WebHost.UseUrls("http://127.0.0.1:0");
builder.Services.AddSingleton(TimeProvider.System);
var backups = builder.Configuration["backups"] ?? "backups";
builder.Services.AddWaverless(waverless =>
{
    waverless.Configure(options =>
    {
        options.DataFolder = builder.Configuration["data"];

        // By default, a failing event is retried for minutes.
        options.AttemptsMax = 5;
    });
    if (builder.Configuration.GetValue<bool>("memory"))
    {
        waverless.UseMemory();
    }

    Bank.AddTo(waverless);
    Mail.AddTo(waverless);
    Lease.AddTo(waverless);
    Guard.AddTo(waverless);
    Clock.AddTo(waverless);
    Album.AddTo(waverless);
    Flows.AddTo(waverless);
    Trip.AddTo(waverless);
    Orders.AddTo(waverless);
    if (builder.Configuration.GetValue<int?>("partitions") is { } partitions)
    {
        Desk.AddTo(waverless, partitions, builder.Configuration.GetValue<bool>("hold"));
    }
});

await using var app = builder.Build();
app.MapWaverless(options => options.LoopbackRole = ManagementRole.Deploy);
app.MapGet(
    "/keys",
    (string name) => Desk.ListAsync(app.Services.GetRequiredKeyedService<IKvStore>(name))
);
app.MapPost("/remove", (string name, IApps apps) => apps.RemoveAsync(name, AppDataPolicy.Delete));
app.MapPost(
    "/backup",
    async (string name, IStoreMaintenance store) =>
        $"{(await store.BackupAsync(Path.Combine(backups, name))).Files}"
);
app.MapGet("/integrity", async (IStoreMaintenance store) => (await store.VerifyAsync()).ToString());
app.MapPost(
    "/resume",
    async (ITriggerSwitch triggers) =>
    {
        await triggers.ResumeAsync();
        return "resumed";
    }
);
app.MapPost(
    "/locked-add",
    async ([FromKeyedServices("guard")] IKvStore store) => await Guard.AddByHostAsync(store)
);
app.MapGet(
    "/album-audit",
    async ([FromKeyedServices("album")] IKvStore store, IStorageEngine engine) =>
        await Album.AuditAsync(store, engine, app.Configuration["data"])
);
app.MapPost(
    "/flow",
    async (HttpRequest request, IWorkflows workflows) =>
        await Flows.StartAsync(await new StreamReader(request.Body).ReadToEndAsync(), workflows)
);
app.MapPost("/trip", Trip.RunAsync);
app.MapGet("/dead", DeadLetters.ListAsync);
await app.StartAsync();
Console.WriteLine($"listens on {app.Urls.First()}");
await app.WaitForShutdownAsync();
