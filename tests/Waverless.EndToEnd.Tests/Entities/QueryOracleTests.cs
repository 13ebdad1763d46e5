using System.Text.Json;
using Waverless.Entities;
using Waverless.Kv;

namespace Waverless.EndToEnd.Entities;

/// <summary>
/// Random writes of all kinds, changes of the type and queries give the results of LINQ over a list.
/// Indexes are built in the background meanwhile.
/// </summary>
public sealed class QueryOracleTests
{
    private static readonly string?[] Cities = [null, "", "a", "A", "a b", "ab", "a!", "ä", "b/"];

    private readonly SortedDictionary<int, Trip> _model = [];
    private Random _random = null!;
    private OperatedHost _host = null!;

    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(TestSeed.Value, FullRun.Choose(2, 3))];

    private IKvStore Store => _host.Store;

    [FullRunTheory]
    [MemberData(nameof(Seeds))]
    public async Task Queries_give_the_results_of_LINQ_before_during_and_after_a_migration(int seed)
    {
        _random = new Random(seed);
        await using var host = _host = await OperatedHost.StartAsync();
        for (var step = 0; step < 200; step++)
        {
            // The old type writes first. It cannot read what the new type has converted.
            await (step < 40 ? WriteOldAsync() : WriteAsync());
            if (step >= 30)
            {
                await CompareAsync();
            }

            if (step % 10 == 0)
            {
                Assert.Empty(await host.CheckAsync());
            }
        }
    }

    private async Task WriteOldAsync()
    {
        var old = new OldTrip(NextId(), NextCity(), _random.Next(-3, 4), (OldStage)_random.Next(2));
        if (_random.Next(5) == 0)
        {
            _model.Remove(old.Id);
            await Store.DeleteAsync(OldTrip.KeyOf(old.Id));
            return;
        }

        _model[old.Id] = Trip.Convert(old);
        await Store.SaveAsync(old);
    }

    private async Task WriteAsync()
    {
        var trip = NextTrip();
        var key = Trip.KeyOf(trip.Id);
        switch (_random.Next(24))
        {
            case 0:
                await Store.BuildIndexesAsync<Trip>();
                break;
            case 1:
                (await _host.PutAsync("~index/trip_*/.ready", "")).EnsureSuccessStatusCode();
                break;
            case 2:
                _model.Remove(trip.Id);
                Assert.True((await Store.EraseAsync(key)).IsCommitted);
                break;
            case 3 or 4:
                _model.Remove(trip.Id);
                (await _host.DeleteAsync($"{key}")).EnsureSuccessStatusCode();
                break;
            case 5 or 6:
                _model.Remove(trip.Id);
                await Store.DeleteAsync(key);
                break;
            case 7 or 8:
                var json = JsonSerializer.Serialize(trip, JsonSerializerOptions.Web);
                var response = await _host.PutAsync($"{key}", $"{{\"~version\":2,{json[1..]}");
                Assert.Equal(TrySave(trip), response.IsSuccessStatusCode);
                break;
            case 9 or 10:
                Trip[] trips = [trip, NextTrip(), NextTrip(), NextTrip()];
                var failure = await Record.ExceptionAsync(async () =>
                    await Store.SaveManyAsync(trips)
                );
                Assert.Equal(
                    trips.All(TrySave) ? null : typeof(KvWriteException),
                    failure?.GetType()
                );
                break;
            case 11 or 12:
                var added = await Store.TryAddAsync(trip);
                Assert.Equal(!_model.ContainsKey(trip.Id) && TrySave(trip), added.IsCommitted);
                break;
            case < 17:
                var updated = await Store.TryUpdateAsync(
                    key,
                    old => old with { Length = old.Length + 1 }
                );
                Assert.Equal(
                    _model.TryGetValue(trip.Id, out var known)
                        && TrySave(known with { Length = known.Length + 1 }),
                    updated.IsCommitted
                );
                break;
            default:
                Assert.Equal(TrySave(trip), (await Store.TrySaveAsync(trip)).IsCommitted);
                break;
        }
    }

    private async Task CompareAsync()
    {
        var (city, length, stage) = (NextCity(), _random.Next(-6, 7) / 2.0, (Stage)_random.Next(3));
        var (query, all) = (Store.Query<Trip>(), _model.Values);
        var prefix = city ?? "a";
        var (actual, expected) = _random.Next(7) switch
        {
            0 => (query, all.AsEnumerable()),
            1 => (
                query.Where(Trip.By.City.StartsWith(prefix)),
                all.Where(one => one.City?.StartsWith(prefix, StringComparison.Ordinal) == true)
                    .OrderBy(one => one.City, StringComparer.Ordinal)
            ),
            2 => (
                query.OrderByDescending(Trip.By.City),
                all.OrderBy(one => one.City, StringComparer.Ordinal).Reverse()
            ),
            3 => (
                query.Where(Trip.By.City == city).Where(Trip.By.Length <= length),
                all.Where(one => one.City == city && one.Length <= length)
                    .OrderBy(one => one.Length)
            ),
            4 => (
                query.Where(Trip.By.Length > length),
                all.Where(one => one.Length > length).OrderBy(one => one.Length)
            ),
            5 => (query.Where(Trip.By.Stage == stage), all.Where(one => one.Stage == stage)),
            _ => (
                query.OrderBy(Trip.By.Code),
                all.OrderBy(one => one.Code, StringComparer.OrdinalIgnoreCase)
            ),
        };

        Assert.Equal(expected, await actual.AllAsync().ToListAsync());
        Assert.Equal(expected.Count(), await actual.CountAsync());
        Assert.Equal(expected.Skip(3).Take(3), (await actual.PageAsync(2, 3)).Items);
        var (paged, cursor) = (new List<Trip>(), default(string));
        do
        {
            var slice = await actual.PageAfterAsync(cursor, 7);
            paged.AddRange(slice.Items);
            cursor = slice.Next;
        } while (cursor is not null);

        Assert.Equal(expected, paged);
    }

    private bool TrySave(Trip trip)
    {
        var isDuplicate = _model.Values.Any(other =>
            other.Id != trip.Id
            && other.Code?.Equals(trip.Code, StringComparison.OrdinalIgnoreCase) == true
        );
        if (!isDuplicate)
        {
            _model[trip.Id] = trip;
        }

        return !isDuplicate;
    }

    // Ids with two digits have the same order as their keys.
    private int NextId() => _random.Next(10, 35);

    private string? NextCity() => Cities[_random.Next(Cities.Length)];

    private Trip NextTrip() =>
        new(
            NextId(),
            NextCity(),
            _random.Next(-6, 7) / 2.0,
            (Stage)_random.Next(3),
            _random.Next(2) == 0 ? null : $"{"cC"[_random.Next(2)]}{_random.Next(12)}"
        );
}

[Entity("trip_{Id}")]
[Index(nameof(City), nameof(Length))]
internal sealed partial record OldTrip(
    int Id,
    [property: Index] string? City,
    [property: Index] int Length,
    [property: Index] OldStage Stage
);

[Entity("trip_{Id}")]
[Index(nameof(City), nameof(Length))]
internal sealed partial record Trip(
    int Id,
    [property: Index] string? City,
    [property: Index] double Length,
    [property: Index] Stage Stage,
    [property: Index(IsUnique = true, IgnoreCase = true)] string? Code
)
{
    public static EntityMigration<Trip> Migration { get; } =
        EntityMigration.From<OldTrip, Trip>(Convert);

    public static Trip Convert(OldTrip old) =>
        new(old.Id, old.City, old.Length / 2.0, Enum.Parse<Stage>($"{old.Stage}"), null);
}
