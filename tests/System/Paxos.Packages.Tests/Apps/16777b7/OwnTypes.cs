public enum ITransport
{
    Truck,
}

namespace Shop.Model
{
    public enum NodeStatus
    {
        InStock,
    }

    public sealed record NotAppliedException(int Order);

    public sealed record PaxosSettings(string Shop = "");
}
