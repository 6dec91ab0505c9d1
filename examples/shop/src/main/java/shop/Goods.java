package shop;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

@Entity
class Goods {
    @Id long id;
    int stock;
}
