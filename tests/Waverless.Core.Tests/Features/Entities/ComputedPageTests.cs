using Waverless.Entities.Queries;
using Waverless.Kv;

namespace Waverless.Entities;

public sealed class ComputedPageTests
{
    [Theory]
    [InlineData(false, "a b", "c")]
    [InlineData(true, "e d", "c")]
    public void A_page_ends_at_the_size_limit(bool isReversed, string keys, string next)
    {
        var page = new ComputedPage(int.MaxValue, isReversed);
        var large = new byte[ComputedPage.BytesMax / 3];
        foreach (var key in "cbdae")
        {
            page.Add(new KvEntry($"{key}", large, 1));
        }

        var result = page.Finish();

        Assert.Equal(keys, string.Join(' ', result.Entries.Select(entry => entry.Key)));
        Assert.Equal(next, $"{result.Next}");
    }
}
