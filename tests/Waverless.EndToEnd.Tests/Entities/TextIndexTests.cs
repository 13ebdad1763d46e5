using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Guides;
using Waverless.Entities;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Entities;

/// <summary>Unique indexes, indexes that ignore case, prefixes and cursors.</summary>
public sealed class TextIndexTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Random_writes_and_prefixes_give_the_results_of_LINQ(bool isBuilt)
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        var random = new Random(7);
        var model = new Dictionary<int, Member> { [0] = new(0, "a") };
        await (isBuilt ? store.SaveAsync(model[0]) : store.SaveAsync(new ExactMember(0, "a")));
        for (var step = 0; step < 400; step++)
        {
            var member = new Member(random.Next(30), random.Next(9) == 0 ? null : Text(3));
            var isTaken =
                member.Email is not null
                && model.Values.Any(one =>
                    one.Id != member.Id && Fold(one.Email) == Fold(member.Email)
                );
            var result =
                model.ContainsKey(member.Id) && random.Next(2) == 0
                    ? await store.TryUpdateAsync(Member.KeyOf(member.Id), _ => member)
                    : await store.TrySaveAsync(member);
            Assert.Equal(
                isTaken,
                result is { Status: CommitStatus.ConditionFailed, FailedCondition: 2 }
            );
            if (!isTaken)
            {
                model[member.Id] = member;
            }

            var prefix = Text(2);
            var expected = model
                .Values.Where(one =>
                    Fold(one.Email)?.StartsWith(Fold(prefix)!, StringComparison.Ordinal) == true
                )
                .OrderBy(one => Fold(one.Email), StringComparer.Ordinal)
                .ToList();
            var query = store.Query<Member>().Where(Member.By.Email.StartsWith(prefix));
            Assert.Equal(expected, await ReadAsync(query));
            Assert.Equal(
                Enumerable.Reverse(expected),
                await ReadAsync(query.OrderByDescending(Member.By.Email))
            );
        }

        Assert.Equal(
            model.Values.ToHashSet(),
            (await ReadAsync(store.Query<Member>())).ToHashSet()
        );

        string Text(int length) => random.GetString("aAäÄ!-\uFFFD", random.Next(length + 1));

        static string? Fold(string? text) => text?.ToUpperInvariant();
    }

    [Fact]
    public async Task Only_one_of_several_competing_writers_gets_a_unique_value()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFunction(
                "shop/join",
                static async (FunctionContext context) =>
                {
                    var id = context.GetKeyPart<int>("id");
                    await context.TrySaveAsync(new Member(id, $"m{id / 4}"));
                    await context.SetTextAsync($"done_{id}", "");
                },
                f => f.OnSet("join_{id}").Writes<Member>().Writes("done_{}")
            )
        );
        var store = host.Store("shop");

        await Task.WhenAll(Enumerable.Range(0, 200).Select(id => Task.Run(() => JoinAsync(id))));

        var members = await store.Query<Member>().AllAsync().ToListAsync();
        Assert.Equal(Enumerable.Range(0, 50), members.Select(one => one.Id / 4).Order());

        async Task JoinAsync(int id)
        {
            if (id % 2 == 0)
            {
                await store.TryAddAsync(new Member(id, $"M{id / 4}"));
                return;
            }

            await store.SetTextAsync($"join_{id}", "");
            await host.TextAsync("shop", $"done_{id}");
        }
    }

    [Fact]
    public async Task A_unique_value_can_be_reused_after_its_entity_is_deleted()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        await store.SaveAsync(new Member(1, "a"));

        await store.DeleteAsync(Member.KeyOf(1));

        Assert.True((await store.AddAsync(new Member(2, "a"))).IsCommitted);
    }

    [Fact]
    public async Task Foreign_cursors_and_long_prefixes_are_rejected()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        await store.SaveAsync(new Member(1, new string('a', 150)));
        await store.SaveAsync(new Member(2, "ab"));
        var all = store.Query<Member>();
        var cursor = (
            await all.Where(Member.By.Email.StartsWith("a")).PageAfterAsync(null, 1)
        ).Next;
        var other = all.Where(Member.By.Email.StartsWith("b"));

        await Assert.ThrowsAsync<ArgumentException>(async () =>
            await other.PageAfterAsync(cursor, 1)
        );
        await Assert.ThrowsAsync<ArgumentException>(async () => await all.PageAfterAsync("?", 1));
        Assert.Equal(
            1,
            await all.Where(Member.By.Email.StartsWith(new string('a', 100))).CountAsync()
        );
        Assert.Throws<ArgumentException>(() => Member.By.Email.StartsWith(new string('a', 101)));
    }

    private static async Task<List<Member>> ReadAsync(EntityQuery<Member> query)
    {
        var members = new List<Member>();
        var cursor = default(string);
        do
        {
            (var items, cursor) = await query.PageAfterAsync(cursor, 4);
            members.AddRange(items);
        } while (cursor is not null);

        return members;
    }
}

/// <summary>The state of <see cref="Member"/> before its index ignored case.</summary>
[Entity("member_{Id}")]
internal sealed partial record ExactMember(int Id, [property: Index] string? Email);
