using Waverless.Entities;

namespace Waverless.Hosting.Entities.Shifted;

internal enum Tier
{
    Basic,
    Silver,
    Gold,
}

[Entity("client_{Id}")]
internal sealed partial record Client(int Id, string Name, decimal Balance, Tier Tier);
