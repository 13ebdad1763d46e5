using Waverless.Entities;

namespace Waverless.Hosting.Entities.Longer;

[Entity("client_{Id}")]
internal sealed partial record Client(
    int Id,
    string Name,
    decimal Balance,
    First.Tier Tier,
    int Points = 0
);
