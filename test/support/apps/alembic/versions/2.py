from alembic import op

revision, down_revision = "prices", "products"


def upgrade():
    op.execute("ALTER TABLE products ADD COLUMN price integer")
