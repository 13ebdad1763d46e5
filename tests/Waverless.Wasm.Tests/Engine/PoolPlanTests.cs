using CsCheck;

namespace Waverless.Wasm.Engine;

public sealed class PoolPlanTests
{
    [Fact]
    public void With_enough_address_space_all_slots_have_the_full_size()
    {
        var plan = PoolPlan.Choose(1_000, _ => true);
        Assert.Equal(new PoolPlan(1_000, PoolPlan.SlotBytesFull), plan);
    }

    [Fact]
    public void With_less_address_space_the_pool_has_fewer_slots()
    {
        var plan = PoolPlan.Choose(1_000, bytes => bytes <= 1UL << 40);
        Assert.Equal(PoolPlan.SlotBytesFull, plan.SlotBytes);
        Assert.Equal(125, plan.Slots);
    }

    [Fact]
    public void With_little_address_space_the_pool_has_small_slots()
    {
        var plan = PoolPlan.Choose(1_000, bytes => bytes <= 64UL << 30);
        Assert.Equal(PoolPlan.SlotBytesSmall, plan.SlotBytes);
        Assert.InRange(plan.Slots, PoolPlan.SlotsMin / 2, 1_000);
    }

    [Fact]
    public void Without_address_space_no_pool_is_used()
    {
        Assert.False(PoolPlan.Choose(1_000, _ => false).IsPooled);
    }

    [Fact]
    public void A_plan_uses_at_most_half_of_the_available_address_space()
    {
        Gen.Select(Gen.Int[1, 10_000], Gen.ULong[0, 1UL << 48])
            .Seeded()
            .Sample(
                (instancesMax, room) =>
                {
                    var plan = PoolPlan.Choose(instancesMax, bytes => bytes <= room);
                    Assert.InRange(plan.Slots, 0, instancesMax);
                    Assert.True(!plan.IsPooled || plan.TotalBytes * 2 <= room);
                }
            );
    }

    [Fact]
    public void CanReserve_accepts_a_small_size_and_rejects_huge_sizes()
    {
        Assert.True(AddressSpace.CanReserve(1UL << 30));
        Assert.False(AddressSpace.CanReserve(1UL << 62));
        Assert.False(AddressSpace.CanReserve(ulong.MaxValue));
    }
}
