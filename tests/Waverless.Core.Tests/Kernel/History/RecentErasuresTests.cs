using Waverless.Apps;

namespace Waverless.History;

public sealed class RecentErasuresTests
{
    private ulong _lastId = 1;

    [Fact]
    public void An_erasure_applies_only_to_invocations_that_began_before_it()
    {
        var erasures = new RecentErasures(() => ++_lastId);
        erasures.Add(HistoryCodec.Erase);
        Assert.True(IsErased(erasures, 1));
        Assert.False(IsErased(erasures, ++_lastId));
    }

    [Fact]
    public void An_invocation_that_outlasts_the_remembered_erasures_loses_its_details()
    {
        var erasures = new RecentErasures(() => ++_lastId);
        for (var count = 0; count <= RecentErasures.CountMax; count++)
        {
            Assert.False(IsErased(erasures, 1));
            erasures.Add(_ => null);
        }

        Assert.True(IsErased(erasures, 1));
    }

    private static bool IsErased(RecentErasures erasures, ulong id)
    {
        var entry = new HistoryEntry
        {
            Id = new(1, 1, id),
            Function = new FunctionAddress("app", "f"),
        };
        return new HistoryRecordHeader(erasures.Apply(HistoryCodec.Encode(entry), id)).IsErased;
    }
}
