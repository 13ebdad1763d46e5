using Waverless.Entities;

namespace Waverless.Hosting.Entities.First;

internal enum Tier
{
    Basic,
    Gold,
}

[Entity("client_{Id}")]
internal sealed partial record Client(int Id, string Name, decimal Balance, Tier Tier);
