using System.Text.Json.Serialization;
using Waverless.EndToEnd.Guides;
using Waverless.Entities;
using Waverless.Kv;

namespace Waverless.EndToEnd.Entities;

/// <summary>Queries stay correct when the types of indexed properties change.</summary>
public sealed class IndexEncodingTests : IAsyncLifetime
{
    private const string State = "~index/parcel_*/.ready";

    private GuideHost _host = null!;

    private IKvStore Store => _host.Store("shop");

    public async ValueTask InitializeAsync() => _host = await GuideHost.StartAsync();

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [DeepRunTheory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Random_writes_of_two_versions_give_the_results_of_LINQ(int seed)
    {
        var random = new Random(seed);
        var model = new SortedDictionary<int, Parcel>();
        var isOld = true;
        for (var step = 0; step < 600; step++)
        {
            var parcel = new Parcel(
                random.Next(10, 40),
                random.Next(-3, 9),
                (Stage)random.Next(1, 3)
            );
            switch (random.Next(20))
            {
                case 0:
                    isOld = !isOld;
                    break;
                case 1:
                    await (
                        isOld
                            ? Store.BuildIndexesAsync<OldParcel>()
                            : Store.BuildIndexesAsync<Parcel>()
                    );
                    break;
                case 2:
                    await RemoveEncodingsAsync();
                    break;
                case < 7:
                    model.Remove(parcel.Id);
                    await (
                        isOld
                            ? Store.DeleteAsync(OldParcel.KeyOf(parcel.Id))
                            : Store.DeleteAsync(Parcel.KeyOf(parcel.Id))
                    );
                    break;
                default:
                    model[parcel.Id] = parcel;
                    await (isOld ? Store.SaveAsync(ToOld(parcel)) : Store.SaveAsync(parcel));
                    break;
            }

            var heavy = model
                .Values.Where(one => one.Weight >= parcel.Weight)
                .OrderBy(one => one.Weight)
                .ToList();
            var query = Store.Query<Parcel>().Where(Parcel.By.Weight >= parcel.Weight);
            Assert.Equal(heavy, await query.AllAsync().ToListAsync());
            var page = await query.OrderByDescending(Parcel.By.Weight).PageAsync(2, 3);
            Assert.Equal(Enumerable.Reverse(heavy).Skip(3).Take(3), page.Items);
            Assert.Equal(heavy.Count > 6, page.HasMore);
            Assert.Equal(
                model.Values.Count(one => one.Stage == parcel.Stage),
                await Store.Query<Parcel>().Where(Parcel.By.Stage == parcel.Stage).CountAsync()
            );
            Assert.Equal(
                model.Values.OrderBy(one => one.Stage).Select(ToOld),
                await Store.Query<OldParcel>().OrderBy(OldParcel.By.Stage).AllAsync().ToListAsync()
            );
        }

        static OldParcel ToOld(Parcel parcel) =>
            new(parcel.Id, (int)parcel.Weight, Enum.Parse<OldStage>($"{parcel.Stage}"));
    }

    [Fact]
    public async Task A_new_enum_member_at_the_end_keeps_the_index()
    {
        await Store.SaveAsync(new OldParcel(1, 1, OldStage.Sent));
        await Store.SaveAsync(new LongerParcel(2, 1, LongerStage.Lost));
        await Store.SaveAsync(new OldParcel(3, 1, OldStage.Sent));

        Assert.Equal(
            "Weight\nStage\n=Weight 0=number\n=Stage 0=enum 0.Packed=0 0.Sent=1 0.Lost=2",
            await Store.GetTextAsync(State)
        );
    }

    [Fact]
    public async Task A_correct_index_without_an_encoding_is_adopted_without_a_rebuild()
    {
        for (var id = 0; id < 300; id++)
        {
            await Store.SaveAsync(new Parcel(id, id, Stage.Sent));
        }

        await RemoveEncodingsAsync();
        var before = await FirstRevisionAsync();

        await Store.SaveAsync(new Parcel(300, 300, Stage.Sent));
        Assert.Contains("=Weight 0=Double sampled\n", await Store.GetTextAsync(State));
        await Store.BuildIndexesAsync<Parcel>();

        Assert.Contains("=Weight 0=Double\n", await Store.GetTextAsync(State));
        Assert.Equal(before, await FirstRevisionAsync());

        async Task<ulong> FirstRevisionAsync() =>
            (await Store.ScanAsync(KvRange.Prefix("~index/parcel_*/Weight/", 1))).Entries[0].Number;
    }

    [Fact]
    public async Task An_index_of_local_clock_times_is_replaced_by_instants()
    {
        const string Json = """{"id":1,"at":"2026-03-01T09:07:00+09:07"}""";
        const string Index = "~index/scan_*/At/";
        await Store.SetTextAsync("scan_1", Json);
        await Store.SetTextAsync($"{Index}=2026-03-01T09:07:00!scan_1", Json);
        await Store.SetTextAsync("~index/scan_*/.ready", "At");
        var midnight = new DateTime(2026, 3, 1, 0, 0, 0, DateTimeKind.Utc);
        var query = Store.Query<Scan>().Where(Scan.By.At == midnight.ToLocalTime());

        Assert.Equal(1, await query.CountAsync());
        await Store.BuildIndexesAsync<Scan>();

        Assert.Equal(1, await query.CountAsync());
        var entry = Assert.Single((await Store.ScanAsync(KvRange.Prefix(Index))).Entries);
        Assert.Equal($"{Index}=2026-03-01T00:00:00!scan_1", $"{entry.Key}");
    }

    /// <summary>Leaves the state as a version without encodings writes it.</summary>
    private async Task RemoveEncodingsAsync()
    {
        if (await Store.GetTextAsync(State) is { } state)
        {
            var names = state.Split('\n').Where(line => !line.StartsWith('='));
            await Store.SetTextAsync(State, string.Join('\n', names));
        }
    }
}

[JsonConverter(typeof(JsonStringEnumConverter<OldStage>))]
internal enum OldStage
{
    Packed,
    Sent,
}

[JsonConverter(typeof(JsonStringEnumConverter<LongerStage>))]
internal enum LongerStage
{
    Packed,
    Sent,
    Lost,
}

[JsonConverter(typeof(JsonStringEnumConverter<Stage>))]
internal enum Stage
{
    Ordered,
    Packed,
    Sent,
}

[Entity("parcel_{Id}")]
internal sealed partial record OldParcel(
    int Id,
    [property: Index] int Weight,
    [property: Index] OldStage Stage
);

[Entity("parcel_{Id}")]
internal sealed partial record LongerParcel(
    int Id,
    [property: Index] long Weight,
    [property: Index] LongerStage Stage
);

[Entity("parcel_{Id}")]
internal sealed partial record Parcel(
    int Id,
    [property: Index] double Weight,
    [property: Index] Stage Stage
);

[Entity("scan_{Id}")]
internal sealed partial record Scan(int Id, [property: Index] DateTime At);
