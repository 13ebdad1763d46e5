using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Authorization;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Runtime.Managed;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

public enum ParcelSize
{
    Small,
    Large,
}

public sealed record Parcel(string StreetName, ParcelSize Size)
{
    public bool IsPaid { get; private set; }

    public Parcel Paid() => this with { IsPaid = true };
}

public sealed class Depot
{
    public string? Name { get; set; }
}

[Functions("parcels", Json = typeof(ParcelJson))]
public sealed class ParcelFunctions(TimeProvider time)
{
    [Workflow, HttpTrigger(HttpVerb.Post)]
    public static ValueTask<Parcel> ShipAsync(WorkflowContext flow, Parcel parcel) =>
        ValueTask.FromResult(parcel);

    [Workflow, HttpTrigger(HttpVerb.Post), Authorize]
    public static Task HoldAsync(WorkflowContext flow) => flow.WaitForEvent("release");

    [Workflow, KvTrigger("parcel_{}")]
    public static Task<string?> TrackAsync(WorkflowContext flow, string? key) =>
        Task.FromResult(key);

    [QueueTrigger, RpcTrigger]
    public static Parcel Pay(Parcel parcel) => parcel.Paid();

    [QueueTrigger]
    public static string Label(string? text, [Inject] Depot depot) =>
        $"{text ?? "none"}{depot.Name}";

    [HttpTrigger("{id:int}/scans", HttpVerb.Get)]
    public static string Scans(int id, int page = 1) => $"{id}, page {page}";

    [RpcTrigger, Sends("ship"), Sends("pay")]
    public static async Task<string> AcceptAsync(Parcel parcel, ParcelClient parcels)
    {
        await parcels.EnqueuePayAsync(parcel);
        var job = await parcels.EnqueuePayJobAsync(parcel);
        await Assert.ThrowsAsync<InvalidOperationException>(() => job.GetResultAsync());
        return (await parcels.StartShipAsync(parcel)).Id;
    }

    [Workflow]
    public Task<string> YearAsync(WorkflowContext flow, CancellationToken ct) =>
        flow.Step("year", () => Task.FromResult($"{time.GetUtcNow().Year}"));
}

[FunctionClient(typeof(ParcelFunctions))]
public sealed partial class ParcelClient;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    UseStringEnumConverter = true
)]
[JsonSerializable(typeof(Parcel))]
internal sealed partial class ParcelJson : JsonSerializerContext;
