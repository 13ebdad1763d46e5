using System.Text;
using Waverless.Apps.Reading;

namespace Waverless.Apps;

/// <summary>The structures that keep a node with thousands of apps quick.</summary>
public sealed class ManyAppsTests
{
    [Fact]
    public void The_table_of_apps_behaves_like_an_ordered_dictionary_and_keeps_earlier_versions()
    {
        var random = new Random(7);
        var (table, expected) = (AppTable<int>.Empty, new OrderedDictionary<string, int>());
        var saved = new List<(AppTable<int> Table, KeyValuePair<string, int>[] Entries)>();
        for (var step = 0; step < 4_000; step++)
        {
            var app = $"app{random.Next(1_200)}";
            Assert.Equal(expected.GetValueOrDefault(app, -1), table.GetValueOrDefault(app, -1));
            if (random.Next(4) == 0)
            {
                expected.Remove(app);
                table = table.Without(app);
            }
            else
            {
                table = table.With(app, expected[app] = step);
            }

            if (step % 200 == 0)
            {
                saved.Add((table, [.. expected]));
            }
        }

        Assert.Equal(expected.Count, table.Count);
        Assert.All(saved, one => Assert.Equal(one.Entries, one.Table.ToArray()));
    }

    [Theory]
    [InlineData("fns: {f: {rpc: , kvs: {'k_{}': [get]}}}")]
    [InlineData("fns: {f: {rpc: , sends: [g]}, g: {messages: }}")]
    [InlineData("fns: {f: {rpc: , kvs: {'@other/k_{}': [get]}}}")]
    [InlineData("named_limits: {api: {concurrency: 1}}\nfns: {f: {rpc: , limited_by: [api]}}")]
    public void A_stored_manifest_means_the_same_after_another_app_has_used_it(string yaml)
    {
        ReadStored(yaml, "first");

        Assert.Equal(
            AppPackage.Create(ManifestReader.Parse(yaml, "app.yaml", "second")[0]).ContentHash,
            AppPackage.Create(ReadStored(yaml, "second")).ContentHash
        );
    }

    private static AppManifest ReadStored(string yaml, string app) =>
        ManifestReader.Parse(
            Encoding.UTF8.GetBytes(yaml),
            app,
            new ErrorList("app.yaml") { AcceptsIneffective = true }
        )[0];
}
