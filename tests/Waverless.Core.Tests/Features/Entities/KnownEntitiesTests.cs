using Waverless.Entities.Storing;

namespace Waverless.Entities;

public sealed class KnownEntitiesTests
{
    [Fact]
    public void A_full_entity_cache_is_cleared_when_another_entity_is_added()
    {
        var known = new EntityCache();
        for (var key = 0; key < EntityCache.EntitiesMax; key++)
        {
            known.Set($"{key}", new StoredEntity(this, 1, []));
            known.Set($"{key}", new StoredEntity(this, 2, []));
        }

        Assert.Equal(EntityCache.EntitiesMax, known.Count);
        Assert.Equal(2ul, known.Find("0")?.Revision);
        known.Set("one more", new StoredEntity(this, 3, []));
        Assert.Equal(1, known.Count);
        known.Set("one more", null);
        Assert.Null(known.Find("one more"));
    }
}
